"""A config file for gunicorn that patches with gevent before the master loads the service."""

from gevent import monkey  # type: ignore[import-untyped]

monkey.patch_all()

worker_class = "gevent"
preload_app = True
