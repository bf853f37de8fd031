// The limit for a generator on epoll: it sends one GET after another on each connection, and does nothing else.
// It reads no clock for a request, parses nothing, and takes whatever one read returns for a whole response.
//
// usage: epoll PORT CONNECTIONS SECONDS

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

enum { EVENTS_MAX = 1024 };

static const char REQUEST[] = "GET / HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n";

static void require(int holds, const char *call) {
  if (!holds) {
    perror(call);
    exit(1);
  }
}

static void send_request(int connection) {
  require(send(connection, REQUEST, sizeof REQUEST - 1, MSG_NOSIGNAL) == sizeof REQUEST - 1, "send");
}

static void open_connection(int poller, int port) {
  struct sockaddr_in server = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
  int connection = socket(AF_INET, SOCK_STREAM, 0), on = 1;
  require(connect(connection, (struct sockaddr *)&server, sizeof server) == 0, "connect");
  require(setsockopt(connection, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0, "setsockopt");
  struct epoll_event interest = {.events = EPOLLIN | EPOLLET, .data.fd = connection};
  require(epoll_ctl(poller, EPOLL_CTL_ADD, connection, &interest) == 0, "epoll_ctl");
  send_request(connection);
}

int main(int count, char **arguments) {
  if (count != 4) {
    fputs("usage: epoll PORT CONNECTIONS SECONDS\n", stderr);
    return 2;
  }
  alarm(atoi(arguments[3]));
  int poller = epoll_create1(0);
  for (int left = atoi(arguments[2]); left > 0; left--) {
    open_connection(poller, atoi(arguments[1]));
  }
  static struct epoll_event events[EVENTS_MAX];
  static char response[4096];
  for (;;) {
    int ready = epoll_wait(poller, events, EVENTS_MAX, -1);
    for (int at = 0; at < ready; at++) {
      require(recv(events[at].data.fd, response, sizeof response, 0) > 0, "recv");
      send_request(events[at].data.fd);
    }
  }
}
