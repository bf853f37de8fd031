"""Has Python, when it runs a text, find modules and options as the command `locust` does. This goes before all other code."""
import sys

# Python looks in the current folder first, where there may be a folder `locust`. Locust itself looks there only once it is
# loaded, for what a locustfile imports.
if sys.path[0] == "":
    del sys.path[0]

import os  # noqa: E402

# What Akrida has read already, by rules of its own. A locustfile may look at it.
OF_LOAD = ("LOCUST_HOST", "LOCUST_RUN_TIME", "LOCUST_SPAWN_RATE", "LOCUST_USERS")


def leave_settings_aside():
    """What files and variables say of masters, outputs and load has been read already."""
    from locust import argument_parser

    argument_parser.get_parser.__defaults__ = ([],)
    argument_parser.get_empty_argument_parser.__defaults__ = (True, [])
    parser = argument_parser.LocustArgumentParser
    parse_known_args = parser.parse_known_args

    def parse_without_load(self, *arguments, **named):
        named["env_vars"] = {name: value for name, value in os.environ.items() if name not in OF_LOAD}
        return parse_known_args(self, *arguments, **named)

    parser.parse_known_args = parse_without_load


