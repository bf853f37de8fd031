"""Calls a function each time the main thread has computed for a while, with the frame that is running.

It takes a signal: a greenlet would run only between tasks, and a thread mostly where the interpreter lock is released.
"""

from __future__ import annotations

import atexit
import signal
import sys
from types import FrameType
from typing import Any, Callable

from .forks import is_forked
from .parent import get_original

# Linux's values.
CLOCK_THREAD_CPUTIME_ID, SIGEV_THREAD_ID = 3, 4
# Libraries take real-time signals from either end of their range.
SIGNAL_OFFSET = 13


class ThreadTimer:
    """Linux's `setitimer` would round the file's `time.process_time()` to ticks, and the file may need that timer."""

    def __init__(self) -> None:
        import ctypes

        self.ctypes, self.library, self.id = ctypes, ctypes.CDLL(None), ctypes.c_void_p()
        if not hasattr(self.library, "timer_create"):
            # Before glibc 2.34.
            self.library = ctypes.CDLL("librt.so.1")
        self.signal = signal.SIGRTMIN + SIGNAL_OFFSET
        # A `struct sigevent` has 64 bytes, and begins with a pointer.
        pointer = [0] * (ctypes.sizeof(ctypes.c_void_p) // 4)
        event = (ctypes.c_int * 16)(*pointer, self.signal, SIGEV_THREAD_ID, get_original("_thread", "get_native_id")())
        if self.library.timer_create(CLOCK_THREAD_CPUTIME_ID, event, ctypes.byref(self.id)):
            raise OSError("timer_create has failed")

    def set_period(self, period_s: float) -> None:
        period_ns = round(period_s * 1e9)
        self.library.timer_settime(self.id, 0, (self.ctypes.c_long * 4)(0, period_ns, 0, period_ns), None)


class ProcessTimer:
    """For macOS, which has no `timer_create`."""

    def __init__(self) -> None:
        self.signal: int = signal.SIGPROF
        self.own_period_s = 0.0

    def set_period(self, period_s: float) -> None:
        # The file may have taken this timer over.
        if signal.getitimer(signal.ITIMER_PROF)[1] == self.own_period_s:
            signal.setitimer(signal.ITIMER_PROF, period_s, period_s)
            self.own_period_s = signal.getitimer(signal.ITIMER_PROF)[1]


class CpuTimer:
    def __init__(self, period_s: float, on_period: Callable[[int, FrameType | None], None]) -> None:
        self.period_s, self.on_period = period_s, on_period
        self.timer: Any = None
        self.is_available, self.is_running = True, False

    def start(self) -> None:
        """Does nothing where the signal would disturb the file, or the system refuses."""
        try:
            if self.is_available and self.timer is None:
                self.install()
            self.is_available = self.is_available and self.is_signal_free()
        except (ImportError, OSError, ValueError):
            self.is_available = False
        if not self.is_available:
            self.stop()
        elif not self.is_running:
            self.is_running = True
            self.timer.set_period(self.period_s)

    def stop(self) -> None:
        if self.is_running and not is_forked():
            self.is_running = False
            self.timer.set_period(0)

    def install(self) -> None:
        """The handler stays, since the last signal may come after a stop."""
        self.timer = ThreadTimer() if sys.platform == "linux" else ProcessTimer()
        if signal.getsignal(self.timer.signal) == signal.SIG_DFL:
            signal.signal(self.timer.signal, self.on_period)
            signal.siginterrupt(self.timer.signal, False)
            # Python removes its handlers when it exits, and the signal would then end the process.
            atexit.register(self.stop)

    def is_signal_free(self) -> bool:
        """Python also writes each signal to the wake-up descriptor, which an idle asyncio loop does not empty."""
        wakeup = signal.set_wakeup_fd(-1)
        signal.set_wakeup_fd(wakeup)
        is_blocked = self.timer.signal in signal.pthread_sigmask(signal.SIG_BLOCK, ())
        return wakeup == -1 and not is_blocked and signal.getsignal(self.timer.signal) == self.on_period
