"""Locust user classes and load shapes, for `locust -f`.

    locust -f loadtests/users/plain.py,loadtests/shapes/step.py --host http://127.0.0.1:18081 --headless

These files import each other as the package `loadtests`. They do not import `evenkeel`, and `evenkeel` does not import
them, because Locust monkey-patches the process that it runs in.

Every parameter is both a Locust command-line option and an environment variable; see `option(…)` in each file.
"""
