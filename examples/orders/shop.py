"""A shop with two bugs, which docs/apis.md finds and fixes."""
import hmac, json, secrets, sqlite3, sys, threading, time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

ACCOUNT = {"user": "ann", "password": "secret"}
# The token is signed instead of stored, so it stays valid after a restart.
TOKEN = hmac.new(b"only an example", b"ann", "sha256").hexdigest()

db_lock = threading.Lock()
db = sqlite3.connect("shop.db", isolation_level=None, check_same_thread=False)
db.executescript("""
    PRAGMA journal_mode = WAL;
    PRAGMA synchronous = NORMAL;
    CREATE TABLE IF NOT EXISTS orders (id PRIMARY KEY, price, paid);
""")


def sql(statement, *args):
    """Runs one statement as a transaction, and returns its first row."""
    with db_lock:
        return db.execute(statement, args).fetchone()


def create(price):
    id = str(secrets.randbelow(10**12))
    sql("INSERT INTO orders VALUES (?, ?, 0)", id, price)
    return 201, {"id": id}


def show(id):
    row = sql("SELECT price, paid FROM orders WHERE id = ?", id)
    if not row:
        return 404, {"error": "no such order"}
    return 200, {"price": row[0], "paid": row[1]}


def pay(id):
    if sql("SELECT 1 FROM orders WHERE id = ? AND paid = 0", id):
        time.sleep(0.02)  # stands for a call to a fraud check
        sql("UPDATE orders SET paid = paid + price WHERE id = ?", id)
        return show(id)
    return 409, {"error": "nothing to pay"}


class Handler(BaseHTTPRequestHandler):
    def route(self, body):
        match self.command, *self.path.split("/")[1:]:
            case "GET", "health":
                return 200, {}
            case "POST", "login" if body == ACCOUNT:
                return 200, {"token": TOKEN}
            case _ if self.headers["Authorization"] != "Bearer " + TOKEN:
                return 401, {"error": "not logged in"}
            case "POST", "orders":
                return create(body["price"])
            case "POST", "orders", id, "pay":
                return pay(id)
            case "GET", "orders", id:
                return show(id)
        return 404, {"error": "no such path"}

    def serve(self):
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        status, answer = self.route(json.loads(body or "{}"))
        text = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Length", len(text))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = serve


ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
