# zookeeper.py add VALUE | list is a minimal client of ZooKeeper. Each value is the name of a node.
# It starts much faster than zkCli.sh, which needs a JVM.
import _socket
import sys
from _struct import pack

CREATE, GET_CHILDREN = 1, 8

server = _socket.socket()
server.connect(("127.0.0.1", 2181))


def text(s):
    return pack(">i", len(s)) + s.encode()


def read(size):
    data = b""
    while len(data) < size:
        data += server.recv(size - len(data)) or sys.exit("closed")
    return data


def ask(request):
    server.sendall(pack(">i", len(request)) + request)
    return read(int.from_bytes(read(4), "big"))


def call(operation, request):
    answer = ask(pack(">ii", 1, operation) + request)
    error, result = answer[12:16], answer[16:]
    return sys.exit("refused") if any(error) else result


ask(pack(">iqiqi", 0, 0, 4000, 0, 16) + bytes(17))  # opens a session
if sys.argv[1] == "add":
    open_to_all = pack(">ii", 1, 31) + text("world") + text("anyone")
    call(CREATE, text("/" + sys.argv[2]) + text("") + open_to_all + bytes(4))
else:
    names = call(GET_CHILDREN, text("/") + b"\0")[4:]
    while names:
        end = 4 + int.from_bytes(names[:4], "big")
        print(names[4:end].decode())
        names = names[end:]
