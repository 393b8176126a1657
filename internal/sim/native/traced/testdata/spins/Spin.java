public class Spin {
    static volatile boolean done;

    public static void main(String[] args) {
        new Thread(() -> {
            java.util.concurrent.locks.LockSupport.parkNanos(50_000_000);
            done = true;
        }).start();
        while (!done) {}
        System.out.println("waited");
    }
}
