"""Locust user classes and load shapes, for `locust -f`.

    locust -f loadtests/users/plain.py,loadtests/shapes/step.py --host http://127.0.0.1:18081 --headless

A user class (in `users/`) decides which requests are sent, and a shape (in `shapes/`) decides how many are sent per
second over time. The shape converts its rate to a number of users, and every user sends at the same pace. Read
`users/plain.py` and `shapes/step.py` first, and then their base classes in `pace.py` and `rate.py`.

These files import each other as the package `loadtests`. They do not import `evenkeel`, and `evenkeel` does not import
them, because Locust monkey-patches the process that it runs in.

Every parameter is both a Locust command-line option and an environment variable; see `option(…)` in each file.
"""
