"""Runs a Locust worker that belongs to the process which started it: it ends with it, and reports every second.

The first argument is a list of those that came with the run, the second one the number of this process among those of all
workers, the third one says whether it is alone, and the others are Locust's. One that is alone says on standard output which
exit code the code of the locustfile has chosen, or null.
"""
import json
import logging
import math
import os
import signal
import sys
import time
import traceback

answer = os.fdopen(os.dup(1), "w")
# What the locustfile prints belongs to the log.
os.dup2(2, 1)
end_with_parent()

import gevent  # noqa: E402
from gevent.event import Event  # noqa: E402
from locust import argument_parser, env, event, events, log, main, runners, stats  # noqa: E402


def three_digits(response_time):
    """As fine as the histograms that it goes to. Locust itself rounds to two digits, and to whole milliseconds."""
    return round(response_time, 2 - math.floor(math.log10(response_time))) if response_time > 0 else 0


def two_digits(response_time):
    """As versions before 2.47 do it, which cannot be told otherwise."""
    return round(response_time, -min(3, int(math.log10(response_time)) - 1)) if response_time >= 100 else round(response_time)


runners.WORKER_REPORT_INTERVAL = 1.0
runners.CPU_MONITOR_INTERVAL = 1.0
# A locustfile may replace it after this, as Locust's manual says.
stats.bucket_response_time = three_digits if hasattr(stats, "bucket_response_time") else two_digits
if hasattr(runners, "MASTER_HEARTBEAT_TIMEOUT"):
    # Locust measures silence by the wall clock, which may be set forward. This process ends with its parent anyway.
    runners.MASTER_HEARTBEAT_TIMEOUT = math.inf
# Older versions do not know all that they are told, and would complain of it.
runners.logger.addFilter(lambda record: "Unknown message type received" not in record.getMessage())
leave_settings_aside()

start_worker = runners.WorkerRunner.start_worker
quit_worker = runners.WorkerRunner.quit
report_stats = runners.WorkerRunner.stats_reporter
fire_init = events.init.fire
weigh_equally = env.Environment.assign_equal_weights
update_class = getattr(env.Environment, "update_user_class", None)
handle_signal = gevent.signal_handler
parse_args = argument_parser.LocustArgumentParser.parse_args
parse_known_args = argument_parser.LocustArgumentParser.parse_known_args
default_args_dict = argument_parser.default_args_dict

# Options of Locust that say something of the run, and come with it.
OF_RUN = ("num_users", "spawn_rate", "run_time", "host", "expect_workers")

# What listeners of these events raise is judged elsewhere: by Locust itself, and by what the file does on a master, where
# they see figures.
JUDGED_ELSEWHERE = ("init", "test_stopping", "test_stop", "quitting", "quit")

# Ends the traceback of an exception that a listener has raised, and no user.
OF_LISTENER = "raised by a listener of the locustfile"

# The one runner, as soon as there is one.
runner_of_process = []

# Set once all listeners of `init` are done.
has_begun = Event()

# What is raised when a message cannot be sent. The oldest versions have one name for all that fails in a connection.
UNSENT = (runners.RPCError, getattr(runners, "RPCSendError", runners.RPCError))


def without_those_of_run():
    """Of the options that come with a run, Locust leaves out those that are in here."""
    return {name: value for name, value in default_args_dict().items() if name not in OF_RUN}


def tell_of_listener(record):
    """Locust logs what a listener raises, and its exit code says so in the end. Here, the run has to hear of it."""
    error = sys.exc_info()[1]
    caught = error.__traceback__ if error else None
    if caught and caught.tb_frame.f_code is event.EventHook.fire.__code__ and runner_of_process:
        hook = caught.tb_frame.f_locals.get("self")
        if not any(hook is getattr(events, name, None) for name in JUDGED_ELSEWHERE):
            tell(runner_of_process[0], error, OF_LISTENER)
    return True


def tell(runner, error, whose=""):
    """Has an exception count as one of the run."""
    told = {"msg": str(error), "traceback": "".join(traceback.format_tb(error.__traceback__)) + whose}
    try:
        runner.client.send(runners.Message("exception", told, runner.client_id))
    except UNSENT:
        # It is in the log.
        pass


def begin_or_end(**told):
    """Listeners of `init` make ready what users need. Where one fails, no run may begin; older versions go on."""
    fire_init(**told)
    if log.unhandled_greenlet_exception:
        sys.exit(1)
    has_begun.set()


def report_once_begun(self):
    """The first report says that the process can have users."""
    has_begun.wait()
    report_stats(self)


def start_or_tell(self, *arguments, **named):
    """Why a user cannot be made stands in Locust's log alone, and the run would go on without users."""
    if getattr(self, "quitting", None):
        # The order was given before anybody knew. Its users would be cut off in the middle of their requests.
        return None
    try:
        return start_worker(self, *arguments, **named)
    except Exception as error:
        tell(self, error)
        raise


def report_and_quit(self):
    """When Locust ends by itself, what it has measured since its last report would be lost."""
    try:
        # Users that have just ended are still in the list.
        gevent.sleep(0)
        self.stop()
        # Nothing is left to run once the master has ended it, and has its last report.
        if len(self.greenlet) > 0:
            self._send_stats()
    finally:
        quit_worker(self)


def quit_once(self):
    """Code of the locustfile may end the run, that of several users at once, too. Users end with it: another has to do it."""
    self.quitting = getattr(self, "quitting", None) or gevent.spawn(report_and_quit, self)
    caller = gevent.getcurrent()
    if caller in self.user_greenlets:
        # As in Locust, where a user gets no further than this.
        raise gevent.GreenletExit
    # A listener of the end may want it, too.
    if caller is not self.quitting:
        self.quitting.join()


def weigh_copies_equally(self):
    """Locust empties the very lists from which it takes the tasks that somebody chooses."""
    for user_class in self.user_classes:
        user_class.tasks = list(user_class.tasks)
    weigh_equally(self)


def update_and_weigh(self, settings):
    """Tasks that are chosen come with their weights."""
    update_class(self, settings)
    if self.parsed_options.equal_weights:
        self.assign_equal_weights()


def heed_no_sigterm(number, *handler, **named):
    """Whoever ends a service may tell all its processes. This one ends with its parent, which first gets its last report."""
    if number == signal.SIGTERM:
        return signal.signal(number, lambda *_: None)
    return handle_signal(number, *handler, **named)


def parse_for_all_classes(self, *arguments, **named):
    """Which classes run is said with each order: a process that left some out could not obey."""
    options = parse_args(self, *arguments, **named)
    options.user_classes = []
    return options


def parse_whole_names(self, *arguments, **named):
    """A name that the locustfile does not add is no short form of one of Locust's own."""
    self.allow_abbrev = False
    return parse_known_args(self, *arguments, **named)


runners.WorkerRunner.start_worker = start_or_tell
runners.WorkerRunner.quit = quit_once
runners.WorkerRunner.stats_reporter = report_once_begun
events.init.fire = begin_or_end
env.Environment.assign_equal_weights = weigh_copies_equally
if update_class:
    # The oldest versions cannot change user classes.
    env.Environment.update_user_class = update_and_weigh
gevent.signal_handler = heed_no_sigterm
argument_parser.LocustArgumentParser.parse_args = parse_for_all_classes
argument_parser.LocustArgumentParser.parse_known_args = parse_whole_names
argument_parser.default_args_dict = without_those_of_run
logging.getLogger().addFilter(tell_of_listener)


def as_name(value):
    """Locust without workers takes names of any type. Messages do not."""
    return value if isinstance(value, str) else str(value)


def as_figure(value):
    """The same for numbers, of which libraries have types of their own."""
    if isinstance(value, dict):
        return {as_figure(key): as_figure(one) for key, one in value.items()}
    return value if value is None or isinstance(value, (str, int, float)) else float(value)


def tell_plainly(data, **_):
    """One value that does not fit into a message would keep back all that was measured."""
    for told in (*data["stats"], data["stats_total"], *data["errors"].values()):
        told.update({key: (as_name if key in ("name", "method") else as_figure)(value) for key, value in told.items()})


# Locust counts the times of all requests together, and failures without theirs. The keys are ours: masters take any.
failed = {}


@events.request.add_listener
def note_failure(request_type, name, response_time, exception=None, **_):
    if exception and response_time is not None:
        times = failed.setdefault((name, request_type), {})
        rounded = stats.bucket_response_time(response_time)
        times[rounded] = times.get(rounded, 0) + 1


@events.init.add_listener
def count_first(environment, runner, **_):
    """A listener of the file may quit, and a user gets no further than that: the request that it heard of counts."""
    runner_of_process.append(runner)
    see_whole_run(environment)
    environment.events.request._handlers.sort(key=lambda one: getattr(one, "__module__", "") != runners.__name__)
    # Locust's own listener has filled the report by then.
    environment.events.report_to_master.add_listener(tell_plainly)


@events.report_to_master.add_listener
def tell_failures(data, **_):
    told = [[as_name(name), as_name(method), as_figure(times)] for (name, method), times in failed.items()]
    data["failed_response_times"] = told
    failed.clear()
    if stats.bucket_response_time is three_digits:
        data["response_time_digits"] = 3


# When the last report was made.
reported_at = time.monotonic()


@events.report_to_master.add_listener
def tell_pause(data, **_):
    """Nobody sends anything while this process stands still, as when code waits without letting others run."""
    global reported_at
    before, reported_at = reported_at, time.monotonic()
    data["seconds_since_report"] = reported_at - before


sent, number, is_alone = json.loads(sys.argv.pop(1)), int(sys.argv.pop(1)), sys.argv.pop(1) == "alone"
sys.argv[0] = "locust"
# What Locust is told counts the processes of this worker alone.
runners.WorkerRunner.worker_index = property(lambda self: number, lambda self, told: None)
refuse_options_of_locust(sent)
# Of an option that is given twice, the last one counts: ours.
sys.argv[1:1] = sent
if is_alone:
    be_without_workers()
    events.init.add_listener(lambda environment, **_: know_whole_run(environment))
try:
    main.main()
except SystemExit as end:
    if is_alone and runner_of_process:
        json.dump(chosen_code(runner_of_process[0], end.code), answer)
        answer.flush()
    raise
