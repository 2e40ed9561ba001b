"""Python libraries, as their quick starts use them: python libraries.py PORT PORT PORT"""

import sys
from concurrent.futures import ThreadPoolExecutor

import django
import flask
import flask_caching
import limits
import redis
from django.conf import settings
from django.core.cache import caches

ports = [int(port) for port in sys.argv[1:]]
urls = [f"redis://127.0.0.1:{port}" for port in ports]


def together(work, times):
    """Calls `work` with the number of a server, from six threads."""
    with ThreadPoolExecutor(6) as pool:
        return list(pool.map(work, [count % len(ports) for count in range(times)]))


def redis_py_lock():
    clients = [redis.Redis(port=port) for port in ports]

    def count(server):
        client = clients[server]
        with client.lock("lock", timeout=60, sleep=0.001) as lock:
            assert lock.owned() and lock.extend(5) and lock.reacquire()
            client.set("guarded", int(client.get("guarded") or 0) + 1)

    together(count, 60)
    assert clients[0].get("guarded") == b"60" and not clients[0].lock("lock").locked()


def django_cache(name):
    cache = caches[f"{name}0"]
    cache.set("greeting", {"text": "hello"}, 300)
    assert cache.get("greeting") == {"text": "hello"}
    assert not cache.add("greeting", "again") and cache.touch("greeting", None)
    cache.set_many({"a": 1, "count": 0}, 300)
    assert cache.get_many(["a", "none"]) == {"a": 1}
    together(lambda server: caches[f"{name}{server}"].incr("count"), 300)
    assert cache.get("count") == 300 and cache.incr_version("a") == 2
    if name == "django-redis":
        assert cache.keys("gree*") == ["greeting"] and cache.ttl("greeting") is None
        with cache.lock("lock"):
            assert cache.delete_pattern("gree*") == 1
    cache.clear()
    assert cache.get("count") is None
    assert redis.Redis(port=ports[0]).exists("guarded"), "database 0 is not cleared"


def flask_cache():
    app, calls = flask.Flask(__name__), []
    cache = flask_caching.Cache(app, config={"CACHE_TYPE": "RedisCache", "CACHE_REDIS_URL": urls[1]})

    @app.route("/")
    @cache.cached(timeout=300)
    def index():
        calls.append(1)
        return str(len(calls))

    browser = app.test_client()
    assert [browser.get("/").text for _ in range(2)] == ["1", "1"]
    with app.app_context():
        assert cache.clear()
    assert browser.get("/").text == "2"


def rate_limit(strategy):
    storages = [limits.storage.storage_from_string(url) for url in urls]
    limiters = [strategy(storage) for storage in storages]
    limit = limits.parse("25/hour")
    assert sum(together(lambda server: limiters[server].hit(limit, "user"), 60)) == 25
    assert limiters[0].get_window_stats(limit, "user").remaining == 0
    assert storages[0].reset() == 1 and limiters[1].hit(limit, "user")
    limiters[2].clear(limit, "user")


backends = {"django": "django.core.cache.backends.redis.RedisCache", "django-redis": "django_redis.cache.RedisCache"}
settings.configure(
    CACHES={
        f"{name}{server}": {"BACKEND": backend, "LOCATION": f"{url}/1"}
        for name, backend in backends.items()
        for server, url in enumerate(urls)
    }
)
django.setup()
redis_py_lock()
for backend_name in backends:
    django_cache(backend_name)
flask_cache()
rate_limit(limits.strategies.FixedWindowRateLimiter)
rate_limit(limits.strategies.MovingWindowRateLimiter)
