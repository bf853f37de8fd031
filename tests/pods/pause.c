// Process 1 of every pod: it holds the namespaces, and lets the kernel reap orphans.
#include <signal.h>
#include <unistd.h>

static void quit(int number) {
  (void)number;
  _exit(0);
}

int main(void) {
  signal(SIGCHLD, SIG_IGN);
  signal(SIGTERM, quit);
  for (;;) pause();
}
