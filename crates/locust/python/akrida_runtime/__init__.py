"""The code that runs inside Locust's processes. It keeps Locust's own runners and replaces their transport."""
