const fs = require("fs"), net = require("net"), os = require("os"), crypto = require("crypto");

let kept = [];
for (let i = 0; i < 300000; i++) kept[i % 20000] = { i, text: "x" + i }; // compiles, and collects garbage

const server = net.createServer(c => c.end(crypto.randomUUID())).listen(0, "127.0.0.1", () => {
  net.connect(server.address().port, "127.0.0.1").on("data", async data => {
    server.close();
    await Promise.all(["a", "b", "c"].map(name => fs.promises.writeFile(name, data).then(() => console.log(name))));
    console.log(String(data), Math.random(), new Date().toString(), performance.now(), process.memoryUsage());
    console.log(__filename, fs.statSync(__filename), os.freemem(), os.loadavg(), os.cpus(), process.resourceUsage());
    console.log(String(require("child_process").execSync("date")), "done");
  });
});
