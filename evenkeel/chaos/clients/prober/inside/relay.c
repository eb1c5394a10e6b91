/*
 * Opens TCP connections from within a pod for evenkeel/chaos/clients/addresses/forwarder.py, which runs it by exec.
 *
 *     prober relay
 *
 * It listens on no port. All connections share its standard input and output, in frames that messages.py describes.
 * It is a part of the prober's binary only so that a pod needs one file.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum kind { OPEN, DATA, END, RESET, CREDIT, PING, EXHAUSTED };
enum { WINDOW = 1 << 18, MAX_PAYLOAD = 1 << 15, MAX_QUEUED = 8 << 20 }; /* bytes */
enum { MAX_CONNECTIONS = 4096 };
enum { ORPHANED_MS = 60000, SLOW_CONNECT_MS = 250 };

struct header {
	uint32_t kind, id, size; /* big-endian; only OPEN and DATA are followed by `size` bytes */
};

struct connection {
	uint32_t id;
	int fd; /* -1 once it is closed */
	int64_t opened_ms;
	struct addrinfo *addresses, *untried; /* a headless Service has several */
	int connecting, client_ended, shut_down, server_ended;
	int64_t credit; /* the bytes that the forwarder still takes */
	size_t delivered; /* the bytes for which the forwarder has had no credit yet */
	char *queue; /* what the server has not taken yet */
	size_t queued;
};

static struct connection connections[MAX_CONNECTIONS];
static size_t connection_count, all_queued;

static int64_t now_ms(void)
{
	struct timespec time;
	clock_gettime(CLOCK_MONOTONIC, &time);
	return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static void send_frame(enum kind kind, uint32_t id, size_t size, const char *payload)
{
	struct header header = {htonl(kind), htonl(id), htonl((uint32_t)size)};
	fwrite(&header, sizeof header, 1, stdout);
	if (payload)
		fwrite(payload, size, 1, stdout);
}

/* A connection resets unless both sides have ended it, so that no server takes a part of an upload for the whole. */
static void set_reset_on_close(int fd, int enabled)
{
	setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = enabled}, sizeof(struct linger));
}

static void release(struct connection *connection)
{
	close(connection->fd);
	freeaddrinfo(connection->addresses);
	free(connection->queue);
	all_queued -= connection->queued;
	*connection = (struct connection){.fd = -1};
}

static void reset(struct connection *connection, enum kind reason)
{
	send_frame(reason, connection->id, 0, nullptr);
	release(connection);
}

/* Begins to connect to the next address, or resets the connection with the frame that says whose fault that is. */
static void dial(struct connection *connection)
{
	for (const struct addrinfo *address; (address = connection->untried);) {
		connection->untried = address->ai_next;
		close(connection->fd);
		int fd = connection->fd = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK, 0);
		set_reset_on_close(fd, 1);
		setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
		if (!connect(fd, address->ai_addr, address->ai_addrlen) || errno == EINPROGRESS)
			return;
	}
	int lacks_resources = errno == EADDRNOTAVAIL || errno == EAGAIN || errno == ENOBUFS || errno == ENOMEM;
	reset(connection, connection->fd < 0 || lacks_resources ? EXHAUSTED : RESET);
}

/* The payload is "HOST\0PORT\0". A slow DNS server holds up the pings too, so nothing is measured meanwhile. */
static void open_connection(uint32_t id, const char *host)
{
	struct addrinfo *addresses, tcp = {.ai_socktype = SOCK_STREAM};
	if (connection_count == MAX_CONNECTIONS)
		send_frame(EXHAUSTED, id, 0, nullptr);
	else if (getaddrinfo(host, host + strlen(host) + 1, &tcp, &addresses))
		send_frame(RESET, id, 0, nullptr);
	else {
		connections[connection_count] = (struct connection){.id = id, .fd = -1, .opened_ms = now_ms(),
		    .addresses = addresses, .untried = addresses, .connecting = 1, .credit = WINDOW};
		dial(&connections[connection_count++]);
	}
}

static void enqueue(struct connection *connection, const char *payload, size_t size)
{
	char *queue = all_queued + size <= MAX_QUEUED ? realloc(connection->queue, connection->queued + size) : nullptr;
	if (!queue) {
		reset(connection, EXHAUSTED);
		return;
	}
	memcpy(queue + connection->queued, payload, size);
	connection->queue = queue;
	connection->queued += size;
	all_queued += size;
}

static struct connection *find(uint32_t id)
{
	for (size_t i = connection_count; i-- > 0;)
		if (connections[i].id == id && connections[i].fd >= 0)
			return &connections[i];
	return nullptr;
}

static void handle_frame(enum kind kind, uint32_t id, size_t size, const char *payload)
{
	struct connection *connection;
	if (kind == PING)
		send_frame(PING, 0, 0, nullptr);
	else if (kind == OPEN)
		open_connection(id, payload);
	else if (!(connection = find(id)))
		return;
	else if (kind == DATA)
		enqueue(connection, payload, size);
	else if (kind == CREDIT)
		connection->credit += (int64_t)size;
	else if (kind == END && !(connection->connecting && now_ms() - connection->opened_ms > SLOW_CONNECT_MS))
		connection->client_ended = 1;
	else /* also if the client has given up connecting: in the cluster, it would never have sent its request */
		reset(connection, RESET);
}

/* Returns 0 at the end of the input. */
static int read_frames(void)
{
	static char input[2 * MAX_PAYLOAD];
	static size_t length;
	ssize_t received = read(STDIN_FILENO, input + length, sizeof input - length);
	if (received <= 0)
		return 0;
	length += (size_t)received;
	size_t at = 0;
	for (struct header header; at + sizeof header <= length;) {
		memcpy(&header, input + at, sizeof header);
		enum kind kind = ntohl(header.kind);
		size_t size = ntohl(header.size), end = at + sizeof header + (kind == OPEN || kind == DATA ? size : 0);
		if (end > length)
			break;
		handle_frame(kind, ntohl(header.id), size, input + at + sizeof header);
		at = end;
	}
	memmove(input, input + at, length -= at);
	return 1;
}

/* Returns the result of recv. */
static ssize_t pass_response(struct connection *connection)
{
	char payload[MAX_PAYLOAD];
	ssize_t size = recv(connection->fd, payload, sizeof payload, 0);
	if (size > 0) {
		connection->credit -= size;
		send_frame(DATA, connection->id, (size_t)size, payload);
	}
	return size;
}

/* Returns 0 if the connection has failed. */
static int pass_request(struct connection *connection)
{
	ssize_t size = send(connection->fd, connection->queue, connection->queued, MSG_NOSIGNAL);
	if (size < 0)
		return errno == EAGAIN;
	all_queued -= (size_t)size;
	memmove(connection->queue, connection->queue + size, connection->queued -= (size_t)size);
	if (!connection->queued) {
		free(connection->queue);
		connection->queue = nullptr;
	}
	if ((connection->delivered += (size_t)size) >= WINDOW / 4) {
		send_frame(CREDIT, connection->id, connection->delivered, nullptr);
		connection->delivered = 0;
	}
	return 1;
}

static short awaited_events(const struct connection *connection)
{
	int reads = !connection->server_ended && connection->credit > 0;
	int writes = connection->connecting || connection->queued || connection->client_ended != connection->shut_down;
	return (reads ? POLLIN : 0) | (writes ? POLLOUT : 0);
}

static void serve(struct connection *connection, short events)
{
	if (connection->connecting && events & POLLERR && connection->untried) {
		dial(connection);
		return;
	}
	connection->connecting = 0;
	int failed = events & POLLERR || (connection->queued && !pass_request(connection));
	if (!failed && events & POLLIN) {
		ssize_t size = pass_response(connection);
		failed = size < 0 && errno != EAGAIN;
		if ((connection->server_ended = size == 0))
			send_frame(END, connection->id, 0, nullptr);
	}
	if (failed) {
		while (pass_response(connection) > 0) /* a server may say why before it resets */
			;
		reset(connection, RESET);
		return;
	}
	if (connection->client_ended && !connection->queued && !connection->shut_down) {
		shutdown(connection->fd, SHUT_WR);
		connection->shut_down = 1;
	}
	if (connection->shut_down && connection->server_ended) {
		set_reset_on_close(connection->fd, 0);
		release(connection);
	}
}

int relay(void)
{
	static struct pollfd polled[MAX_CONNECTIONS + 1];
	static char output[2 * MAX_PAYLOAD];
	struct rlimit files;
	if (!getrlimit(RLIMIT_NOFILE, &files))
		setrlimit(RLIMIT_NOFILE, &(struct rlimit){files.rlim_max, files.rlim_max});
	setvbuf(stdout, output, _IOFBF, sizeof output);
	/* The input never ends if an API server loses its power. */
	for (int64_t heard_ms = now_ms(); !fflush(stdout) && now_ms() - heard_ms < ORPHANED_MS;) {
		size_t count = 0;
		for (size_t i = 0; i < connection_count; i++) {
			if (connections[i].fd < 0)
				continue;
			short events = awaited_events(&connections[i]);
			polled[count] = (struct pollfd){.fd = events ? connections[i].fd : -1, .events = events};
			connections[count++] = connections[i];
		}
		connection_count = count;
		polled[count] = (struct pollfd){.fd = STDIN_FILENO, .events = POLLIN};
		poll(polled, count + 1, ORPHANED_MS);
		for (size_t i = 0; i < count; i++)
			if (polled[i].revents)
				serve(&connections[i], polled[i].revents);
		if (polled[count].revents) {
			if (!read_frames())
				return 0;
			heard_ms = now_ms();
		}
	}
	return 1;
}
