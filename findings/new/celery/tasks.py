import time
import redis
from celery import Celery

app = Celery("tasks", broker="redis://db")
app.conf.task_acks_late = True
app.conf.task_reject_on_worker_lost = True
app.conf.broker_transport_options = {"visibility_timeout": 10}
store = redis.Redis("db", socket_timeout=2)

@app.task(autoretry_for=(redis.RedisError,), max_retries=None, default_retry_delay=1)
def job(n):
    time.sleep(0.05)
    store.rpush("done", n)
