"""Says what is in a locustfile, as one JSON object on standard output.

Arguments: the locustfile as Locust's -f takes it, then an object with the tags and the load that were asked for.
"""
import ast
import json
import os
import signal
import sys
import time
import traceback
from types import SimpleNamespace

# Packages whose listeners are not those of the locustfile.
OF_LOCUST = ("locust", "locust_cloud", "locust_plugins")

# What code uses that tells a master, or a Locust without workers, from workers, or has one of them tell the other something.
RUNNERS = ("MasterRunner", "LocalRunner", "WorkerRunner")
OF_MASTERS = (*RUNNERS, "register_message", "send_message", "worker_connect", "worker_report")

# What code uses to change Locust's pages and reports.
OF_REPORTS = ("web_ui", "PERCENTILES_TO_REPORT", "PERCENTILES_TO_STATISTICS", "PERCENTILES_TO_CHART")

# Events after which a master has something to do, once the run is over.
OF_END = ("test_stopping", "test_stop", "quitting", "quit")

# Whatever the locustfile prints goes to standard error.
answer = os.fdopen(os.dup(1), "w")
os.dup2(2, 1)


def say(**what):
    json.dump(what, answer, default=str)
    answer.flush()
    # Threads and exit handlers of the locustfile are not waited for.
    os._exit(0)


def last_lines(error, files):
    """Where it went wrong, from the first line of the locustfile on."""
    frames = traceback.extract_tb(error.__traceback__)
    own = [at for at, frame in enumerate(frames) if os.path.abspath(frame.filename) in files]
    lines = traceback.format_list(frames[own[0] :]) if own else []
    return "".join(lines + traceback.format_exception_only(type(error), error)).rstrip()


def tree(task, weight):
    """A task or task set, and the tasks in it."""
    own = getattr(task, "tasks", None)
    found = {"name": getattr(task, "__name__", str(task)), "weight": weight}
    if isinstance(own, (list, tuple)):
        found["tasks"] = tasks(own)
    return found


def tasks(of):
    """What is in a list of tasks, in which one of weight n stands n times."""
    once = []
    for task in of:
        if task not in once:
            once.append(task)
    return [tree(task, sum(1 for other in of if other == task)) for task in once]


def is_own(code):
    """Whether a function or class belongs to the locustfile, or to what it imports, and not to Locust."""
    return str(getattr(code, "__module__", "")).split(".")[0] not in OF_LOCUST


def listens(*events):
    """Whether code of the locustfile waits for one of these events."""
    return any(is_own(handler) for event in events for handler in getattr(locust.events, event)._handlers)


def needs_host(definition):
    """Whether its users cannot start unless the run has a host: no code comes before them that may give them one."""
    if definition.host is not None or not issubclass(definition, (locust.HttpUser, locust.FastHttpUser)):
        return False
    bases = [base for base in definition.__mro__ if base is not object and is_own(base)]
    return not any("__init__" in vars(base) for base in bases) and not listens("init", "test_start")


def user_class(name, definition):
    return {
        "name": name,
        "weight": definition.weight,
        "fixed_count": int(definition.fixed_count or 0),
        "host": definition.host,
        "needs_host": needs_host(definition),
        "tasks": tasks(definition.tasks),
    }


def files_of(path):
    """The files that -f names: one, several with commas between them, or those in a folder."""
    try:
        from locust.argument_parser import parse_locustfile_paths
    except ImportError:
        return [os.path.abspath(path)]
    return parse_locustfile_paths([part.strip() for part in path.split(",")])


def used_of_masters(paths):
    """What code of these files uses that needs a master with Python."""
    used = set()
    for path in paths:
        with open(path, "rb") as file:
            nodes = ast.walk(ast.parse(file.read()))
            used.update(getattr(node, "attr", getattr(node, "id", None)) for node in nodes)
    if listens(*OF_END) and not listens("init", "test_start"):
        # What a master does at the end is done.
        used.difference_update(RUNNERS)
    return [name for name in (*OF_MASTERS, *OF_REPORTS) if name in used]


def load(paths):
    """The user classes and shapes, by any version of Locust."""
    from locust import main

    if hasattr(main, "merge_locustfiles_content"):
        classes, shapes = main.merge_locustfiles_content(paths)[:2]
        return classes, list(shapes.values())
    classes, shapes = {}, []
    for one in paths:
        # Older versions give the documentation of the file, too, and one shape instead of a list.
        found = main.load_locustfile(one)[-2:]
        classes.update(found[0])
        shapes += found[1] if isinstance(found[1], list) else [found[1]] if found[1] else []
    return classes, shapes


def chosen_classes(tick):
    """The user classes of those who start from now on, if a shape says so."""
    classes = tick[2] if len(tick) > 2 and tick[2] else []
    fixed = [one.__name__ for one in classes if one.fixed_count]
    if fixed:
        raise ValueError(f"it chooses {', '.join(fixed)}, which has a fixed_count")
    return [one.__name__ for one in classes]


def watched(options, seen):
    """The options as code has them. What it looks at is noted in `seen`."""

    class Options(SimpleNamespace):
        def __getattribute__(self, name):
            looked_at = options if name == "__dict__" else [name]
            seen.update({one: options[one] for one in looked_at if one in options})
            return super().__getattribute__(name)

    return Options(**options)


def stages(shape, asked):
    """The load of a shape: users, spawn rate, classes and seconds of each stage, of which the last may have no end; and
    whether it would have gone on.

    A shape is asked each second of a run. So it is here, with clocks that tell the time of the run.
    """
    now, began, users = 0.0, time.time(), 0.0
    time.time = lambda: began + now
    time.perf_counter = time.monotonic = lambda: now
    shape.reset_time()
    found, classes = [], []
    while now < asked["seconds_max"] and len(found) <= asked["stages_max"]:
        tick = shape.tick()
        if tick is None:
            return found, False
        target, rate = int(tick[0]), float(tick[1])
        # As in Locust, a choice holds until there is another one.
        classes = chosen_classes(tick) or classes
        stage = {"users": target, "spawn_rate": rate, "classes": classes}
        if not found or any(found[-1][key] != stage[key] for key in stage):
            found.append({**stage, "seconds": 0})
        found[-1]["seconds"] += 1
        users = min(target, users + rate) if users < target else max(target, users - rate)
        shape.runner.user_count = int(users)
        now += 1
    if len(found) > asked["stages_max"]:
        raise ValueError(f"it has more than {asked['stages_max']} stages; --run-time limits them")
    if asked["run_time"] is None:
        found[-1]["seconds"] = None
        return found, False
    return found, goes_on(shape)


def goes_on(shape):
    """Whether a shape wants more. Nobody follows it any further, so it may fail there."""
    try:
        return shape.tick() is not None
    except Exception:
        return True


def load_shape(shape, asked, options):
    """What a shape says, and the options that it looked at for that."""
    told = {"name": type(shape).__name__, "uses_common_options": bool(getattr(shape, "use_common_options", False))}
    clocks, seen = (time.time, time.perf_counter, time.monotonic), {}
    environment = SimpleNamespace(parsed_options=watched(options, seen))
    shape.runner = SimpleNamespace(environment=environment, user_count=0)
    try:
        told["stages"], told["is_cut"] = stages(shape, asked)
    except Exception as error:
        told.update(stages=[], problem=f"{type(error).__name__}: {error}")
    finally:
        time.time, time.perf_counter, time.monotonic = clocks
    return {**told, "seen": {name: value for name, value in seen.items() if is_plain(value)}}


def as_typed(argument, flags):
    """An argument as Locust takes it: settings in files give flags a value, too."""
    name, _, value = argument.partition("=")
    times = {"true": 1, "yes": 1, "1": 1, "false": 0, "no": 0, "0": 0}.get(value.lower())
    return [argument] if times is None or name not in flags else [name] * times


def is_plain(value):
    """Whether a value can be told to others. What cannot, each process makes of its own arguments."""
    try:
        json.dumps(value, allow_nan=False)
    except (TypeError, ValueError):
        return False
    return True


def fits_a_field(value):
    """Whether a value can be written into a form, and read from it again."""
    values = value if isinstance(value, (list, tuple)) else [value]
    return not any(isinstance(one, (dict, list, tuple)) for one in values)


def described(parser, options):
    """The options that the locustfile adds, for pages that ask for their values."""
    by_name = {action.dest: action for action in parser._actions if action.dest in options}
    return [
        {
            "name": name,
            "help": action.help,
            "number": action.type.__name__ if action.type in (int, float) else None,
            "choices": action.choices if isinstance(action.choices, (list, tuple)) and is_plain(action.choices) else [],
            "is_secret": bool(getattr(action, "is_secret", False)),
            "is_required": bool(getattr(action, "is_required", False)),
            "is_multiple": bool(getattr(action, "is_multiple", False)),
            "is_shown": bool(getattr(action, "include_in_web_ui", False)) and fits_a_field(options[name]),
        }
        for name, action in by_name.items()
    ]


def claimed(parser, contested):
    """The contested options, each with its name, that the locustfile or a plugin defines."""
    from locust import argument_parser

    stock = argument_parser.get_empty_argument_parser()
    argument_parser.setup_parser_arguments(stock)
    added = parser._option_string_actions.keys() - stock._option_string_actions.keys()
    named = [(words[0].partition("=")[0] if words[0].startswith("--") else words[0][:2], words) for words in contested]
    return [(name, words) for name, words in named if name in added]


def understood(arguments, contested):
    """What these arguments say: options that the locustfile has added, and user classes. `None` lacks none. Then all options,
    those of Locust among them."""
    from locust import argument_parser

    known = argument_parser.default_args_dict()
    parser = argument_parser.get_parser(default_config_files=[])
    # A mistyped option is none of Locust's own.
    parser.allow_abbrev = False
    if arguments is None:
        arguments = []
        for one in parser._actions + parser._mutually_exclusive_groups:
            one.required = False
    claims = claimed(parser, contested)
    arguments = [word for _, words in claims for word in words] + arguments
    flags = [name for action in parser._actions if action.nargs == 0 for name in action.option_strings]
    arguments = [part for argument in arguments for part in as_typed(argument, flags)]
    refuse_options_of_locust(arguments)
    said = vars(parser.parse_args(arguments))
    options = {key: value for key, value in said.items() if key not in known and is_plain(value)}
    told = {
        "arguments": arguments,
        "claimed": [name for name, _ in claims],
        "options": options,
        "own_options": described(parser, options),
        "user_classes": said["user_classes"] or [],
    }
    return told, said


path, asked = sys.argv[1], json.loads(sys.argv[2])
sys.argv = ["locust"]
# Ends the process when nobody waits for the answer any more; 0 sets no alarm.
signal.alarm(asked["patience"] or 0)
try:
    import locust
except ModuleNotFoundError as error:
    if error.name != "locust":
        say(error=last_lines(error, []))
    say(python_without_locust=sys.version.split()[0])
files = []
try:
    leave_settings_aside()
    files = files_of(path)
    classes, shapes = load(files)
    if asked["tags"] or asked["exclude_tags"]:
        from locust.user.task import filter_tasks_by_tags

        for definition in classes.values():
            filter_tasks_by_tags(definition, set(asked["tags"]) or None, set(asked["exclude_tags"]) or None)
    told, said = understood(asked["arguments"], asked["contested"])
    wanted = [shape for shape in shapes if asked["shape"] in (None, type(shape).__name__)]
    say(
        version=locust.__version__,
        # Locust drops the others.
        classes=[user_class(name, one) for name, one in classes.items() if one.weight > 0 or one.fixed_count],
        listens_to_end=listens(*OF_END),
        used_of_masters=used_of_masters(files),
        local_modules=local_modules(files),
        **told,
        shapes=[load_shape(shape, asked, {**said, **asked["options"]}) for shape in wanted],
    )
except BaseException as error:
    say(error=last_lines(error, files))
