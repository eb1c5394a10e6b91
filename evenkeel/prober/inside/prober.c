/*
 * Knocks at services from inside a cluster, on a fixed schedule, and writes down what became of each probe.
 *
 *     prober KEY SECONDS RESOLVER REQUESTS [KIND HOST PORT]...
 *
 * RESOLVER names the cluster's DNS: the file /etc/resolv.conf of its pod.
 * REQUESTS is a file, because a request may hold a secret. For each target it has a line
 *         "INTERVAL TIMEOUT LOW HIGH REQUEST_SIZE TEXT_SIZE", then the bytes of the request and of the expected text.
 * KIND    dns: HOST is a name, and PORT is the address that it must have.
 *         tcp: the connection must be accepted. With a request or a text, a response with the text must follow.
 *         http: the response must be complete, with a status from LOW to HIGH and with the text in its body.
 *         grpc: the request opens HTTP/2 with a health check on stream 1, which must return SERVING.
 * HOST    an address, or a name that is asked for anew for every probe. One that ends in .svc is in this cluster.
 *
 * It needs nothing but the kernel: no library, no shell, no file of its image. Its standard output is the container's
 * log, which stays on the node when the API, or this process, is gone. The first line is "evenkeel-inside/1 KEY". Then
 * there is a line every 100 ms, also when there is nothing to tell:
 *
 *     NUMBER NOW [TARGET,SEQ,OUTCOME,STATUS,DUE,SENT,ENDED]...
 *
 * Times are microseconds since the start, on a clock that nobody can set and that goes on while the machine is suspended.
 * Outcomes are those of evenkeel/prober/sample.py. As there, probes are sent when they are due, whatever became of
 * earlier ones; one that is late by more than an interval is written down as not sent.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { OK = 0, REFUSED = 1, RESET = 2, TIMEOUT = 3, UNREACHABLE = 4, NAME = 5, STATUS = 7, PROTOCOL = 8, CLOSED = 9,
       CONTENT = 11, TOO_LARGE = 12, NOT_SERVING = 13, UNSEEN = 252, SKIPPED = 254, PENDING = -1 };
enum { INTERVAL = 100000, LIMIT = 10000000, FIRST = 50000 }; /* microseconds; the shortest interval, the longest timeout */
enum { TARGETS = 64, PROBES = TARGETS * (LIMIT / INTERVAL + 2), TEXT = 255, OPTIONS = 5, ARGUMENTS = 3 };
enum { PIECE = 1 << 16, MAX_RESPONSE = 4 << 20 }; /* bytes */

enum state { FREE, ASKING, CONNECTING, READING };
enum part { STATUS_LINE, HEADER, BODY, CHUNK_SIZE, CHUNK, CHUNK_END, TRAILER }; /* of an HTTP response */
enum { DNS_PORT = 53, A = 1, AAAA = 28 };

struct target {
	const char *kind, *host, *address, *request, *text;
	size_t request_size, text_size;
	int interval, timeout, low, high;
	uint16_t port;
	int64_t due;
	uint32_t seq;
};

struct probe {
	enum state state;
	enum part part;
	int fd, target, status, chunked;
	int seen; /* the expected text was in the response */
	uint32_t seq;
	int64_t due, sent;
	int64_t missing; /* bytes of the body, chunk or frame still to come; -1: until the connection ends */
	size_t written, received, length, kept;
	char line[128];  /* the first `length` bytes of the current line, or of an HTTP/2 frame */
	char tail[TEXT]; /* the last `kept` bytes of the body, or the gRPC message */
};

static struct target targets[TARGETS];
static struct probe probes[PROBES];
static struct probe *unused = probes; /* no probe has been here or beyond */
static int count;
static struct sockaddr_storage nameserver;
static char domain[256]; /* of the cluster, with a dot in front */
static int64_t start;

static char out[1 << 18], line[1 << 16];
static size_t waiting, filled;
static unsigned long number;

static int64_t now(void)
{
	struct timespec t;
	clock_gettime(CLOCK_BOOTTIME, &t);
	return t.tv_sec * 1000000LL + t.tv_nsec / 1000 - start;
}

/* Never waits: a log that is not taken must not hold up the probes. What can't be kept is missing in the numbers. */
static void flush(void)
{
	char head[64];
	size_t size = (size_t)snprintf(head, sizeof head, "%lu %lld", number++, (long long)now());
	if (waiting + size + filled + 1 <= sizeof out) {
		memcpy(out + waiting, head, size);
		memcpy(out + waiting + size, line, filled);
		waiting += size + filled;
		out[waiting++] = '\n';
	}
	filled = 0;
	ssize_t written = write(1, out, waiting);
	if (written > 0) {
		waiting -= (size_t)written;
		memmove(out, out + written, waiting);
	}
}

static void record(int target, uint32_t seq, int outcome, int status, int64_t due, int64_t sent)
{
	if (sizeof line - filled < 128)
		flush();
	filled += (size_t)snprintf(line + filled, sizeof line - filled, " %d,%u,%d,%d,%lld,%lld,%lld", target, seq, outcome,
				   status, (long long)due, (long long)sent, (long long)now());
}

static void end(struct probe *p, int outcome)
{
	/* Nobody knows whether an answer came in time when this process did not run as the time was up. */
	if (outcome == OK && now() - p->sent > targets[p->target].timeout)
		outcome = UNSEEN;
	record(p->target, p->seq, outcome, p->status, p->due, p->sent);
	if (p->fd >= 0)
		close(p->fd);
	p->state = FREE;
}

static int failure(int error)
{
	switch (error) {
	case ECONNREFUSED: return REFUSED;
	case ECONNRESET: case EPIPE: return RESET;
	case ETIMEDOUT: return TIMEOUT;
	default: return UNREACHABLE;
	}
}

static int address(const char *text, uint16_t port, struct sockaddr_storage *to)
{
	struct sockaddr_in *four = (struct sockaddr_in *)to;
	struct sockaddr_in6 *six = (struct sockaddr_in6 *)to;
	memset(to, 0, sizeof *to);
	if (inet_pton(AF_INET, text, &four->sin_addr) == 1) {
		four->sin_family = AF_INET;
		four->sin_port = htons(port);
	} else if (inet_pton(AF_INET6, text, &six->sin6_addr) == 1) {
		six->sin6_family = AF_INET6;
		six->sin6_port = htons(port);
	}
	return to->ss_family != 0;
}

static void connect_to(struct probe *p, const struct sockaddr_storage *to, int type)
{
	socklen_t size = to->ss_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
	p->fd = socket(to->ss_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (p->fd < 0)
		end(p, SKIPPED); /* by a limit of this process */
	else if (connect(p->fd, (const struct sockaddr *)to, size) < 0 && errno != EINPROGRESS)
		end(p, failure(errno));
}

/* The question for a target's name: its size, 0 when it is no name. */
static size_t question(const struct probe *p, unsigned char *to)
{
	char name[512];
	const char *host = targets[p->target].host;
	size_t length = strlen(host), at = 12;
	int ours = length > 4 && !strcmp(host + length - 4, ".svc");
	if (snprintf(name, sizeof name, "%s%s", host, ours ? domain : "") > 253)
		return 0;
	memset(to, 0, 12);
	to[0] = (unsigned char)(p->seq >> 8), to[1] = (unsigned char)p->seq;
	to[2] = to[5] = 1; /* recursion desired; one question */
	for (char *label = strtok(name, "."); label; label = strtok(NULL, ".")) {
		size_t size = strlen(label);
		if (size > 63)
			return 0;
		to[at++] = (unsigned char)size;
		memcpy(to + at, label, size);
		at += size;
	}
	memcpy(to + at, "\0\0\0\0\1", 5);
	to[at + 2] = nameserver.ss_family == AF_INET ? A : AAAA;
	return at + 5;
}

static size_t after_name(const unsigned char *data, size_t at, size_t size)
{
	while (at < size && data[at] && data[at] < 192)
		at += data[at] + 1u;
	return at + (at < size && data[at] ? 2 : 1);
}

/* Takes the addresses of an answer. The first is connected to, as most clients do; a dns target must have its own. */
static void answered(struct probe *p)
{
	unsigned char data[4096], asked[512];
	struct sockaddr_storage found, wanted;
	const struct target *t = &targets[p->target];
	size_t size = question(p, asked);
	ssize_t got = recv(p->fd, data, sizeof data, 0);
	if (got < 0 && errno == EAGAIN)
		return;
	if (got < 0) {
		end(p, failure(errno));
		return;
	}
	if ((size_t)got < size || memcmp(data, asked, 2) || !(data[2] & 128) || memcmp(data + 12, asked + 12, size - 12))
		return; /* not the answer to this question */
	int answers = data[6] << 8 | data[7], any = 0;
	int dns = !strcmp(t->kind, "dns");
	address(t->address, 0, &wanted);
	size_t bytes = nameserver.ss_family == AF_INET ? 4 : 16;
	for (size_t at = size; answers-- > 0;) {
		at = after_name(data, at, (size_t)got);
		if (at + 10 > (size_t)got)
			break;
		size_t length = (size_t)(data[at + 8] << 8 | data[at + 9]);
		if (at + 10 + length > (size_t)got)
			break;
		if (data[at] == 0 && data[at + 1] == (bytes == 4 ? A : AAAA) && length == bytes) {
			char text[INET6_ADDRSTRLEN];
			inet_ntop(nameserver.ss_family, data + at + 10, text, sizeof text);
			address(text, t->port, &found);
			any = 1;
			if (!dns)
				break;
			((struct sockaddr_in *)&found)->sin_port = 0;
			if (!memcmp(&found, &wanted, sizeof found)) {
				end(p, OK);
				return;
			}
		}
		at += 10 + length;
	}
	if (!any || dns) {
		end(p, any ? CONTENT : NAME);
		return;
	}
	close(p->fd);
	p->state = CONNECTING;
	connect_to(p, &found, SOCK_STREAM);
}

static void launch(int target, int64_t sent)
{
	struct target *t = &targets[target];
	struct sockaddr_storage to;
	unsigned char asked[512];
	struct probe *p = probes;
	while (p < probes + PROBES && p->state != FREE)
		p++;
	if (p == probes + PROBES) {
		record(target, t->seq, SKIPPED, 0, t->due, sent);
		return;
	}
	if (p == unused)
		unused++;
	*p = (struct probe){.state = CONNECTING, .fd = -1, .target = target, .seq = t->seq, .due = t->due, .sent = sent};
	if (strcmp(t->kind, "dns") && address(t->host, t->port, &to)) {
		connect_to(p, &to, SOCK_STREAM);
		return;
	}
	size_t size = question(p, asked);
	if (!size || !nameserver.ss_family) {
		end(p, NAME);
		return;
	}
	p->state = ASKING;
	connect_to(p, &nameserver, SOCK_DGRAM);
	if (p->state == ASKING && send(p->fd, asked, size, 0) < 0)
		end(p, failure(errno));
}

static void connected(struct probe *p)
{
	const struct target *t = &targets[p->target];
	int error = 0;
	socklen_t size = sizeof error;
	getsockopt(p->fd, SOL_SOCKET, SO_ERROR, &error, &size);
	if (error || (!t->request_size && !t->text_size)) {
		end(p, error ? failure(error) : OK);
		return;
	}
	ssize_t sent = send(p->fd, t->request + p->written, t->request_size - p->written, MSG_NOSIGNAL);
	if (sent < 0 && errno != EAGAIN) {
		end(p, failure(errno));
		return;
	}
	p->written += sent > 0 ? (size_t)sent : 0;
	if (p->written == t->request_size)
		p->state = READING;
}

/* Searches the next piece of a body for the expected text, which may lie across pieces. */
static void search(struct probe *p, const char *data, size_t size)
{
	static char joined[TEXT + PIECE];
	const struct target *t = &targets[p->target];
	if (p->seen)
		return;
	memcpy(joined, p->tail, p->kept);
	memcpy(joined + p->kept, data, size);
	size += p->kept;
	p->seen = memmem(joined, size, t->text, t->text_size) != NULL;
	p->kept = size < t->text_size ? size : t->text_size;
	memcpy(p->tail, joined + size - p->kept, p->kept);
}

/* The three parsers take the next piece of a response, of size 0 at its end, and return an outcome or PENDING. */
static int parse_tcp(struct probe *p, const char *data, size_t size)
{
	if (!size)
		return p->received ? CONTENT : CLOSED;
	search(p, data, size);
	return p->seen ? OK : PENDING;
}

static int http_complete(const struct probe *p)
{
	const struct target *t = &targets[p->target];
	if (p->status < t->low || p->status > t->high)
		return STATUS;
	return p->seen || !t->text_size ? OK : CONTENT;
}

/* The number that a field begins with; negative when there is none. */
static int64_t field_number(const char *text, int base)
{
	char *rest;
	int64_t value = strtoll(text, &rest, base);
	return rest != text && strchr(" \t;", *rest) ? value : -1;
}

/* Decides what follows the headers. Source: RFC 9112, section 6.3. */
static int http_headers_end(struct probe *p)
{
	if (p->status < 200) {
		p->part = STATUS_LINE;
		return p->status == 101 ? PROTOCOL : PENDING;
	}
	if (p->status == 204 || p->status == 304 || !strncmp(targets[p->target].request, "HEAD ", 5))
		return http_complete(p);
	p->part = p->chunked ? CHUNK_SIZE : BODY;
	return p->chunked || p->missing ? PENDING : http_complete(p);
}

static int http_line(struct probe *p, const char *text)
{
	switch (p->part) {
	case STATUS_LINE:
		if (sscanf(text, "HTTP/1.%*1d %3d", &p->status) != 1 || p->status < 100)
			return PROTOCOL;
		p->missing = -1;
		p->chunked = 0;
		p->part = HEADER;
		return PENDING;
	case HEADER:
		if (!strncasecmp(text, "transfer-encoding:", 18))
			p->chunked = strcasestr(text, "chunked") != NULL;
		if (!strncasecmp(text, "content-length:", 15)) {
			int64_t length = field_number(text + 15, 10);
			if (length < 0 || (p->missing >= 0 && p->missing != length))
				return PROTOCOL;
			p->missing = length;
		}
		return *text ? PENDING : http_headers_end(p);
	case CHUNK_SIZE:
		p->missing = field_number(text, 16);
		p->part = p->missing ? CHUNK : TRAILER;
		return p->missing < 0 ? PROTOCOL : PENDING;
	case CHUNK_END:
		p->part = CHUNK_SIZE;
		return *text ? PROTOCOL : PENDING;
	default:
		return *text ? PENDING : http_complete(p);
	}
}

static int parse_http(struct probe *p, const char *data, size_t size)
{
	if (!size)
		return p->part == BODY && p->missing < 0 ? http_complete(p) : CLOSED;
	int outcome = PENDING;
	for (size_t at = 0, taken; at < size && outcome == PENDING; at += taken) {
		taken = 1;
		if (p->part == BODY || p->part == CHUNK) {
			taken = size - at;
			if (p->missing >= 0) {
				taken = (size_t)p->missing < taken ? (size_t)p->missing : taken;
				p->missing -= (int64_t)taken;
			}
			search(p, data + at, taken);
			if (!p->missing && p->part == BODY)
				outcome = http_complete(p);
			else if (!p->missing)
				p->part = CHUNK_END;
		} else if (data[at] == '\n') {
			p->line[p->length] = 0;
			p->length = 0;
			outcome = http_line(p, p->line);
		} else if (data[at] != '\r' && p->length < sizeof p->line - 1) {
			p->line[p->length++] = data[at];
		}
	}
	return outcome;
}

/* Headers are compressed and are not read: a call that fails has no message. Source: RFC 9113, sections 4.1 and 6. */
static int parse_grpc(struct probe *p, const char *data, size_t size)
{
	enum { DATA = 0, HEADERS = 1, RST_STREAM = 3, SETTINGS = 4 };
	enum { END_STREAM = 1, ACK = 1, FRAME_HEADER = 9, MAX_FRAME = 1 << 14 };
	static const char serving[] = {0, 0, 0, 0, 2, 8, 1}, ack[FRAME_HEADER] = {0, 0, 0, SETTINGS, ACK};
	const unsigned char *frame = (const unsigned char *)p->line;
	for (size_t at = 0; at < size; at++) {
		if (p->length < FRAME_HEADER) {
			p->line[p->length++] = data[at];
			if (p->length < FRAME_HEADER)
				continue;
			p->missing = frame[0] << 16 | frame[1] << 8 | frame[2];
			if (p->missing > MAX_FRAME)
				return PROTOCOL;
		} else {
			p->missing--;
			if (frame[3] == DATA && p->kept < sizeof p->tail)
				p->tail[p->kept++] = data[at];
		}
		if (p->missing)
			continue;
		int type = frame[3], flags = frame[4];
		p->length = 0;
		if (type == SETTINGS && !(flags & ACK))
			send(p->fd, ack, sizeof ack, MSG_NOSIGNAL);
		if (type == RST_STREAM)
			return RESET;
		if (type == DATA && flags & END_STREAM)
			return NOT_SERVING; /* without trailers there is no gRPC status */
		if (type == HEADERS && flags & END_STREAM)
			return p->kept == sizeof serving && !memcmp(p->tail, serving, sizeof serving) ? OK : NOT_SERVING;
	}
	return size ? PENDING : CLOSED;
}

static void reading(struct probe *p)
{
	static char data[PIECE];
	const char *kind = targets[p->target].kind;
	int outcome = PENDING;
	while (outcome == PENDING) {
		ssize_t got = recv(p->fd, data, sizeof data, 0);
		if (got < 0 && errno == EAGAIN)
			return;
		p->received += got > 0 ? (size_t)got : 0;
		if (got < 0)
			outcome = failure(errno);
		else if (p->received > MAX_RESPONSE)
			outcome = TOO_LARGE;
		else if (!strcmp(kind, "http"))
			outcome = parse_http(p, data, (size_t)got);
		else if (!strcmp(kind, "grpc"))
			outcome = parse_grpc(p, data, (size_t)got);
		else
			outcome = parse_tcp(p, data, (size_t)got);
	}
	end(p, outcome);
}

/* Reads the next entry of REQUESTS; returns 0 when it is missing or invalid. */
static int read_request(FILE *file, struct target *t)
{
	int fields = fscanf(file, "%d %d %d %d %zu %zu", &t->interval, &t->timeout, &t->low, &t->high, &t->request_size,
			    &t->text_size);
	if (fields != 6 || fgetc(file) != '\n' || t->interval < INTERVAL || t->timeout > LIMIT || t->text_size > TEXT)
		return 0;
	size_t size = t->request_size + t->text_size;
	char *data = calloc(size + 1, 1);
	if (!data || fread(data, 1, size, file) != size)
		return 0;
	t->request = data;
	t->text = data + t->request_size;
	return 1;
}

/* The cluster's DNS, and its domain: from "search NAMESPACE.svc.DOMAIN svc.DOMAIN DOMAIN". */
static void read_resolver(const char *path)
{
	char text[1024];
	FILE *file = fopen(path, "re");
	while (file && fgets(text, sizeof text, file)) {
		char *word = strtok(text, " \t\n");
		int server = word && !strcmp(word, "nameserver"), search = word && !strcmp(word, "search");
		while ((server || search) && (word = strtok(NULL, " \t\n"))) {
			char *port = strchr(word, '#'); /* as dig and dnsmasq write one; a resolver's is always 53 */
			if (port)
				*port++ = 0;
			if (server && !nameserver.ss_family)
				address(word, port ? (uint16_t)atoi(port) : DNS_PORT, &nameserver);
			if (search && !strncmp(word, "svc.", 4))
				snprintf(domain, sizeof domain, "%s", word + 3);
		}
	}
	if (file)
		fclose(file);
}

int main(int argc, char **argv)
{
	static struct pollfd polled[PROBES];
	static struct probe *of[PROBES];
	count = (argc - OPTIONS) / ARGUMENTS;
	if (count < 1 || (argc - OPTIONS) % ARGUMENTS || count > TARGETS) {
		fputs("usage: prober KEY SECONDS RESOLVER REQUESTS [KIND HOST PORT]...\nbuilt from " SOURCE "\n", stderr);
		return 4;
	}
	start = now();
	read_resolver(argv[3]);
	FILE *requests = fopen(argv[4], "re");
	for (int i = 0; i < count; i++) {
		char **a = argv + OPTIONS + i * ARGUMENTS;
		targets[i] = (struct target){.kind = a[0], .host = a[1], .address = a[2], .port = (uint16_t)atoi(a[2])};
		targets[i].due = FIRST + INTERVAL * i / count;
		if (!requests || !read_request(requests, &targets[i])) {
			fprintf(stderr, "prober: can't read request %d of %s\n", i + 1, argv[4]);
			return 4;
		}
	}
	fcntl(1, F_SETFL, fcntl(1, F_GETFL) | O_NONBLOCK);
	waiting = (size_t)snprintf(out, sizeof out, "evenkeel-inside/1 %.200s\n", argv[1]);
	int64_t until = atoll(argv[2]) * 1000000, flushed = 0;
	for (int64_t at = now(); at < until; at = now()) {
		int64_t next = flushed + INTERVAL;
		int open = 0;
		for (int i = 0; i < count; i++) {
			struct target *t = &targets[i];
			for (; t->due <= at; t->due += t->interval, t->seq++) {
				if (at - t->due > t->interval)
					record(i, t->seq, SKIPPED, 0, t->due, at);
				else
					launch(i, at);
			}
			next = t->due < next ? t->due : next;
		}
		for (struct probe *p = probes; p < unused; p++) {
			if (p->state == FREE)
				continue;
			polled[open] = (struct pollfd){.fd = p->fd, .events = p->state == CONNECTING ? POLLOUT : POLLIN};
			of[open++] = p;
			int64_t deadline = p->sent + targets[p->target].timeout;
			next = deadline < next ? deadline : next;
		}
		int64_t pause = next - now();
		struct timespec wait = {.tv_nsec = pause > 0 ? pause * 1000 : 0};
		ppoll(polled, (nfds_t)open, &wait, NULL);
		for (int i = 0; i < open; i++) { /* what has come is read before anything is given up */
			struct probe *p = of[i];
			if (polled[i].revents && p->state == ASKING)
				answered(p);
			else if (polled[i].revents && p->state == CONNECTING)
				connected(p);
			else if (polled[i].revents && p->state == READING)
				reading(p);
			if (p->state != FREE && now() - p->sent >= targets[p->target].timeout)
				end(p, TIMEOUT);
		}
		if (now() - flushed >= INTERVAL) {
			flush();
			flushed = now();
		}
	}
	flush();
	return 0;
}
