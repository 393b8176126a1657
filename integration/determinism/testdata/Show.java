import java.io.File;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.*;

public class Show {
    public static void main(String[] args) throws Exception {
        for (String name : List.of("a", "b", "c")) {
            new Thread(() -> System.out.println(name)).start();
        }
        Map<Integer, String> kept = new HashMap<>();
        for (int i = 0; i < 100_000; i++) { // compiles
            kept.put(i % 10_000, Integer.toString(i));
        }
        System.gc();
        try (ServerSocket server = new ServerSocket(0); Socket client = new Socket("127.0.0.1", server.getLocalPort())) {
            server.accept().getOutputStream().write(new Random().nextInt());
            Runtime r = Runtime.getRuntime();
            System.out.println(List.of(client, client.getInputStream().read(), UUID.randomUUID(), new Object(), Set.of(1, 2, 3)));
            System.out.println(List.of(System.nanoTime(), new Date(), r.freeMemory(), r.maxMemory(), r.availableProcessors()));
        }
        System.out.println(List.of(new TreeMap<>(System.getProperties()), new File(args[0]).lastModified()));
        new ProcessBuilder("date").inheritIO().start().waitFor();
        System.out.println("done");
    }
}
