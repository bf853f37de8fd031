"""What all Python that runs a locustfile for Akrida has in common."""
import _thread
import os


def end_with_parent():
    """Standard input is a pipe that ends when the parent does, even if that was killed. Call it before Locust is there, which
    replaces the threads of Python by its own."""

    def wait():
        while os.read(0, 1):
            pass
        os._exit(1)

    _thread.start_new_thread(wait, ())


def chosen_code(runner, code):
    """The exit code with which Locust ends, if it is another one than it makes of failures by itself."""
    environment, code = runner.environment, code or 0
    usual = environment.parsed_options.exit_code_on_error if runner.errors or runner.exceptions else 0
    if environment.process_exit_code is None and code == usual:
        return None
    # As the system takes it: a text is printed, and counts as a failure.
    return code % 256 if isinstance(code, int) else 1


