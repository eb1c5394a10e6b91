/*
 * Probes services from inside a cluster on a fixed schedule, and logs the outcome of each probe.
 *
 *     prober KEY SECONDS RESOLV_CONF REQUESTS [KIND HOST PORT]...
 *
 * KEY          identifies this process's log.
 * SECONDS      is how long it runs, unless it gets SIGTERM.
 * RESOLV_CONF  is the path of the pod's /etc/resolv.conf, which names the cluster's DNS server and domain.
 * REQUESTS     is a file, because a request may contain a secret. For each target it has a line
 *              "INTERVAL TIMEOUT MIN_STATUS MAX_STATUS REQUEST_SIZE EXPECTED_SIZE REUSE COOKIE_OFFSET", followed by
 *              the bytes of the request and of the expected text. The last two fields are 0 unless KIND is http.
 *              REUSE 1: connections are kept alive in a pool of 4 slots, which the probes use in turn. A connection
 *              that the peer closed or wrote to while it was idle is replaced. A request is never retried. The pool
 *              shrinks if the peer's idle timeout would otherwise end each connection before its second request.
 *              COOKIE_OFFSET above 0: the target is one browser session. The cookies of accepted responses are sent
 *              in a Cookie header at this offset of the request. They are forgotten after 3 consecutive responses
 *              with an unaccepted status below 500, or 30 unaccepted ones of any kind. A cookie above 4 KiB, or one
 *              that doesn't fit into the jar of 16 KiB, is dropped.
 * KIND         dns: HOST is a name, and PORT is the address that it must resolve to.
 *              tcp: the connection must be accepted. If there is a request or an expected text, a response that
 *              contains the text must follow.
 *              http: the response must be complete, with an accepted status and with the expected text in its body.
 *              Without an expected text, the body must not report an error in JSON.
 *              grpc: the request opens HTTP/2 with a health check on stream 1, which must return SERVING.
 * HOST         is an IP address, or a name that is resolved again for every connection. The cluster's domain is
 *              appended to a name that ends in .svc.
 *
 * The binary is static: it needs no library, shell or file from its image. Its standard output is the container's log,
 * which stays on the node if the API server or this process fails. The first line is "evenkeel-inside/1 KEY". A line
 * follows every 100 ms, even if no probe has finished:
 *
 *     LINE_NUMBER NOW [TARGET,SEQ,OUTCOME,STATUS,DUE,SENT,FINISHED,CONTENT[,1]:CHECKSUM]...
 *
 * The field 1 says that the peer has dropped an idle connection since the previous probe; see `check_pool`.
 * CHECKSUM has 16 bits, which tell two HTTP bodies apart without giving them away. It is 0 for other protocols.
 * Times are microseconds since the start by CLOCK_BOOTTIME, which can't be set and keeps running during a suspend.
 * Outcomes and contents are those of history/sample.py. Probes are sent when they are due, without waiting for earlier ones.
 * A probe that is more than one interval late is not sent, and is logged as SKIPPED. After status 429 a target pauses as
 * in backoff.py, and the probes that are due meanwhile are logged as THROTTLED.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { OK = 0, REFUSED = 1, RESET = 2, TIMEOUT = 3, UNREACHABLE = 4, NAME = 5, STATUS = 7, PROTOCOL = 8, CLOSED = 9,
       CONTENT = 11, TOO_LARGE = 12, NOT_SERVING = 13, JSON_ERROR = 14, THROTTLED = 249, UNSEEN = 252, SKIPPED = 254,
       PENDING = -1 };
enum content { TEXT, JSON, MARKUP, CACHED, OPAQUE };
enum { FIRST_PAUSE_US = 1000000, MAX_PAUSE_US = 32000000, CALM_US = 60000000, MAX_RETRY_AFTER_S = 3600 };
enum { MIN_INTERVAL_US = 100000, MAX_TIMEOUT_US = 10000000, START_DELAY_US = 50000 };
enum { MAX_TARGETS = 64, MAX_PROBES = MAX_TARGETS * (MAX_TIMEOUT_US / MIN_INTERVAL_US + 2) };
enum { FIXED_ARGUMENTS = 5, ARGUMENTS_PER_TARGET = 3 };
enum { MAX_EXPECTED = 255, READ_SIZE = 1 << 16, MAX_RESPONSE = 4 << 20 }; /* bytes */
enum { POOL_SIZE = 4 }; /* several connections, so that they lead to several pods behind a Service */
enum { MAX_COOKIE = 4096, MAX_COOKIE_LINE = 8192, JAR_SIZE = 16384 }; /* bytes */
enum { MAX_COOKIES_PER_RESPONSE = 180 }; /* each takes a search of the jar, which must not delay other probes */
enum { MAX_REJECTED = 3, MAX_UNACCEPTED = 30 }; /* consecutive responses after which the user signs in again */

enum state { FREE, RESOLVING, CONNECTING, READING };
enum part { STATUS_LINE, HEADER, BODY, CHUNK_SIZE, CHUNK, CHUNK_END, TRAILER }; /* of an HTTP response */
enum { FIRST_PORT = 32768, PORT_COUNT = 28232 }; /* Linux's default range of source ports */
enum { DNS_PORT = 53, A = 1, AAAA = 28 };

struct slot {
	enum { EMPTY, IDLE, BUSY } state;
	int fd; /* this field and the next ones are set if IDLE */
	uint32_t seq; /* of its latest probe */
	int reused; /* it has outlasted a turn of the pool, so the peer's idle timeout is longer than that */
};

struct jar {
	size_t size;
	char text[JAR_SIZE]; /* "NAME=VALUE; " for each cookie */
};

/* The cookies of one response, held back until it is accepted. An empty value stands for a deletion. */
struct offer {
	int count;
	struct jar jar;
	char line[MAX_COOKIE_LINE]; /* replaces the probe's, which is short because there are thousands of probes */
};

struct target {
	const char *kind, *host, *expected_address, *request, *expected;
	size_t request_size, expected_size;
	int interval, timeout, min_status, max_status;
	uint16_t port;
	int64_t due, pause, paused_until;
	uint32_t seq;
	int reuse;
	struct slot pool[POOL_SIZE];
	uint32_t pool_size; /* the slots in use */
	uint32_t expired_age; /* in probes, of the latest connection that was closed before any reuse */
	size_t cookie_offset;
	struct jar *jar; /* nullptr unless the target is a session */
	int rejected, unaccepted; /* consecutive responses: with an unaccepted status below 500, and of any kind */
};

/* The search of a body for a top-level "error" or "errors" that is not empty. */
struct json {
	enum { AT_START, IN_STRUCTURE, IN_STRING, AFTER_KEY, AT_VALUE, IN_NUMBER, IN_VALUE, HAS_ERROR, NO_OBJECT } state;
	int depth, is_escaped;
	char closer; /* of the string, array or object that is the key's value */
	size_t size;
	char text[6 * sizeof "errors"]; /* the first `size` bytes of the current string; a letter may take 6 */
};

struct probe {
	enum state state;
	enum part part;
	enum content content;
	int fd, target, status, chunked, has_text;
	int matched; /* the expected text was in the response */
	struct json json;
	struct slot *slot;
	int borrowed; /* the connection came from the slot */
	int follows_drop;
	int persistent, spent; /* the server keeps connections alive; this one can't take another request anyway */
	char *request; /* with the Cookie header, until it is sent; nullptr: the target's request is sent as it is */
	size_t request_size;
	struct offer *offer;
	uint32_t seq, checksum;
	int64_t due, sent, retry_after_s;
	int64_t remaining; /* bytes of the body, chunk or frame still to be read; -1: until the connection closes */
	size_t written, received, length, tail_size;
	char line[128];  /* the first `length` bytes of the current line, or of an HTTP/2 frame */
	char tail[MAX_EXPECTED]; /* the last `tail_size` bytes of the body, or the gRPC message */
};

static struct target targets[MAX_TARGETS];
static struct probe probes[MAX_PROBES];
static struct probe *first_unused = probes; /* this slot and all later ones have never been used */
static int target_count;
static struct sockaddr_storage nameserver;
static char cluster_domain[256]; /* with a leading dot */
static int64_t start_time;

static char output[1 << 18], log_line[1 << 16];
static size_t output_size, log_line_size;
static unsigned long line_number;

static int64_t now(void)
{
	struct timespec clock;
	clock_gettime(CLOCK_BOOTTIME, &clock);
	return clock.tv_sec * 1000000LL + clock.tv_nsec / 1000 - start_time;
}

/* Writes a log line without blocking, so that a slow reader can't delay probes. A dropped line leaves a numbering gap. */
static void flush_log(void)
{
	char prefix[64];
	size_t size = (size_t)snprintf(prefix, sizeof prefix, "%lu %lld", line_number++, (long long)now());
	if (output_size + size + log_line_size + 1 <= sizeof output) {
		memcpy(output + output_size, prefix, size);
		memcpy(output + output_size + size, log_line, log_line_size);
		output_size += size + log_line_size;
		output[output_size++] = '\n';
	}
	log_line_size = 0;
	ssize_t written = write(1, output, output_size);
	if (written > 0) {
		output_size -= (size_t)written;
		memmove(output, output + written, output_size);
	}
}

static void log_probe(const struct probe *probe, int outcome)
{
	if (sizeof log_line - log_line_size < 128)
		flush_log();
	log_line_size += (size_t)snprintf(log_line + log_line_size, sizeof log_line - log_line_size,
	    " %d,%u,%d,%d,%lld,%lld,%lld,%d%s:%u", probe->target, probe->seq, outcome, probe->status,
	    (long long)probe->due, (long long)probe->sent, (long long)now(), probe->content,
	    probe->follows_drop ? ",1" : "", probe->checksum >> 16);
}

static size_t cookie_size(const struct jar *jar, const char *cookie)
{
	return (size_t)((const char *)memchr(cookie, ';', (size_t)(jar->text + jar->size - cookie)) - cookie) + 2;
}

static void remove_cookie(struct jar *jar, const char *name, size_t name_size)
{
	for (size_t offset = 0, size; offset < jar->size; offset += size) {
		char *cookie = jar->text + offset;
		size = cookie_size(jar, cookie);
		if (size > name_size && cookie[name_size] == '=' && !memcmp(cookie, name, name_size)) {
			jar->size -= size;
			memmove(cookie, cookie + size, jar->size - offset);
			return;
		}
	}
}

/* A full jar drops the new cookie, not the oldest, which is probably the session's. */
static void add_cookie(struct jar *jar, const char *cookie, size_t size)
{
	if (size > sizeof jar->text - jar->size)
		return;
	memcpy(jar->text + jar->size, cookie, size);
	jar->size += size;
}

static void accept_offer(struct jar *jar, const struct jar *offered)
{
	for (size_t offset = 0, size; offset < offered->size; offset += size) {
		const char *cookie = offered->text + offset;
		size = cookie_size(offered, cookie);
		size_t name_size = (size_t)((const char *)memchr(cookie, '=', size) - cookie);
		remove_cookie(jar, cookie, name_size);
		if (cookie[name_size + 1] != ';')
			add_cookie(jar, cookie, size);
	}
}

/* Takes a complete response. A user who is turned away signs in again soon, and one who sees errors much later. */
static void update_session(const struct probe *probe, int outcome)
{
	struct target *config = &targets[probe->target];
	config->rejected = outcome == STATUS && probe->status < 500 ? config->rejected + 1 : 0;
	config->unaccepted = outcome == OK ? 0 : config->unaccepted + 1;
	if (outcome == OK && probe->offer)
		accept_offer(config->jar, &probe->offer->jar);
	if (config->rejected == MAX_REJECTED || config->unaccepted == MAX_UNACCEPTED) {
		config->jar->size = 0;
		config->rejected = config->unaccepted = 0;
	}
}

/*
 * Two connections in a row that end at the same age show an idle timeout, which is longer than `age` - 1 intervals.
 * The pool's turn becomes another interval shorter than that, so that no request races with the timeout.
 */
static void fit_pool(struct target *config, uint32_t age)
{
	if (age == config->expired_age && age > 2 && age - 2 < config->pool_size)
		config->pool_size = age - 2;
	config->expired_age = age;
}

/*
 * Discards the idle connections that are closed or have data, as real pools do. Returns whether one was dropped: it
 * was in regular use, and the peer has not announced its end. That is no failure, but it dates the exit of a server.
 */
static int check_pool(struct target *config)
{
	int is_dropped = 0;
	for (struct slot *slot = config->pool; slot < config->pool + POOL_SIZE; slot++) {
		char byte;
		if (slot->state != IDLE || (recv(slot->fd, &byte, 1, MSG_PEEK) < 0 && errno == EAGAIN))
			continue;
		close(slot->fd);
		slot->state = EMPTY;
		is_dropped |= slot->reused;
		if (!slot->reused)
			fit_pool(config, config->seq - slot->seq);
	}
	return is_dropped;
}

static int borrow_connection(struct probe *probe)
{
	struct slot *slot = probe->slot;
	if (slot->state != IDLE)
		return 0;
	targets[probe->target].expired_age = 0;
	slot->state = BUSY;
	probe->fd = slot->fd;
	probe->borrowed = 1;
	return 1;
}

static void release_connection(const struct probe *probe, int complete)
{
	struct slot *slot = probe->slot;
	if (probe->borrowed)
		slot->state = EMPTY;
	if (targets[probe->target].reuse && complete && probe->persistent && !probe->spent && slot->state == EMPTY)
		*slot = (struct slot){.state = IDLE, .fd = probe->fd, .seq = probe->seq, .reused = probe->borrowed};
	else if (probe->fd >= 0)
		close(probe->fd);
}

static void back_off(struct target *config, int64_t retry_after_s)
{
	int64_t at = now(), asked = retry_after_s < 0 ? 0 : retry_after_s;
	asked = (asked < MAX_RETRY_AFTER_S ? asked : MAX_RETRY_AFTER_S) * 1000000;
	if (at < config->paused_until)
		return;
	if (!config->pause || at - config->paused_until > CALM_US)
		config->pause = FIRST_PAUSE_US;
	else if (config->pause < MAX_PAUSE_US)
		config->pause *= 2;
	config->paused_until = at + (asked > config->pause ? asked : config->pause);
}

static void finish_probe(struct probe *probe, int outcome)
{
	int complete = outcome == OK || outcome == STATUS || outcome == CONTENT || outcome == JSON_ERROR; /* if http */
	if (outcome == STATUS && probe->status == 429) {
		outcome = THROTTLED;
		back_off(&targets[probe->target], probe->retry_after_s);
	} else if (complete && targets[probe->target].jar) {
		update_session(probe, outcome);
	}
	/* This process was not running when the timeout expired, so the response may or may not have been in time. */
	if (outcome == OK && now() - probe->sent > targets[probe->target].timeout)
		outcome = UNSEEN;
	log_probe(probe, outcome);
	release_connection(probe, complete);
	free(probe->request);
	free(probe->offer);
	probe->state = FREE;
}

static int outcome_for_errno(int error)
{
	switch (error) {
	case ECONNREFUSED: return REFUSED;
	case ECONNRESET: case EPIPE: return RESET;
	case ETIMEDOUT: return TIMEOUT;
	default: return UNREACHABLE;
	}
}

static int parse_address(const char *text, uint16_t port, struct sockaddr_storage *address)
{
	struct sockaddr_in *ipv4 = (struct sockaddr_in *)address;
	struct sockaddr_in6 *ipv6 = (struct sockaddr_in6 *)address;
	memset(address, 0, sizeof *address);
	if (inet_pton(AF_INET, text, &ipv4->sin_addr) == 1) {
		ipv4->sin_family = AF_INET;
		ipv4->sin_port = htons(port);
	} else if (inet_pton(AF_INET6, text, &ipv6->sin6_addr) == 1) {
		ipv6->sin6_family = AF_INET6;
		ipv6->sin6_port = htons(port);
	}
	return address->ss_family != 0;
}

/*
 * Uses the source ports in turn. The kernel's choice jumps to a random place every 10 s, and so now and then to the ports
 * of connections that a dead pod never answered. For 2 minutes, conntrack sends those to the dead pod again.
 * If the port is taken, the kernel chooses.
 */
static void bind_next_port(int fd, sa_family_t family, socklen_t size)
{
	static uint32_t count;
	struct sockaddr_storage source;
	parse_address(family == AF_INET ? "0.0.0.0" : "::", FIRST_PORT + (start_time + count++) % PORT_COUNT, &source);
	(void)bind(fd, (const struct sockaddr *)&source, size);
}

static void connect_to(struct probe *probe, const struct sockaddr_storage *destination, int type)
{
	socklen_t size = destination->ss_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
	probe->fd = socket(destination->ss_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (probe->fd < 0) {
		finish_probe(probe, SKIPPED); /* this process has reached a resource limit */
		return;
	}
	if (type == SOCK_STREAM)
		bind_next_port(probe->fd, destination->ss_family, size);
	if (connect(probe->fd, (const struct sockaddr *)destination, size) < 0 && errno != EINPROGRESS)
		finish_probe(probe, outcome_for_errno(errno));
}

/* Writes the DNS query for the target's host name. Returns its size, or 0 if the name is invalid. */
static size_t build_dns_query(const struct probe *probe, unsigned char *query)
{
	char name[512];
	const char *host = targets[probe->target].host;
	size_t length = strlen(host), offset = 12;
	int in_cluster = length > 4 && !strcmp(host + length - 4, ".svc");
	if (snprintf(name, sizeof name, "%s%s", host, in_cluster ? cluster_domain : "") > 253)
		return 0;
	memset(query, 0, 12);
	query[0] = (unsigned char)(probe->seq >> 8), query[1] = (unsigned char)probe->seq;
	query[2] = query[5] = 1; /* recursion desired; one question */
	for (char *label = strtok(name, "."); label; label = strtok(nullptr, ".")) {
		size_t size = strlen(label);
		if (size > 63)
			return 0;
		query[offset++] = (unsigned char)size;
		memcpy(query + offset, label, size);
		offset += size;
	}
	memcpy(query + offset, "\0\0\0\0\1", 5);
	query[offset + 2] = nameserver.ss_family == AF_INET ? A : AAAA;
	return offset + 5;
}

static size_t skip_dns_name(const unsigned char *data, size_t offset, size_t size)
{
	while (offset < size && data[offset] && data[offset] < 192)
		offset += data[offset] + 1u;
	return offset + (offset < size && data[offset] ? 2 : 1);
}

/* Reads a DNS response and connects to its first address, as most clients do. A dns target only checks the addresses. */
static void read_dns_response(struct probe *probe)
{
	unsigned char data[4096], query[512];
	struct sockaddr_storage resolved, expected;
	const struct target *config = &targets[probe->target];
	size_t size = build_dns_query(probe, query);
	ssize_t received = recv(probe->fd, data, sizeof data, 0);
	if (received < 0 && errno == EAGAIN)
		return;
	if (received < 0) {
		finish_probe(probe, outcome_for_errno(errno));
		return;
	}
	if ((size_t)received < size || memcmp(data, query, 2) || !(data[2] & 128) ||
	    memcmp(data + 12, query + 12, size - 12))
		return; /* not the response to this query */
	int record_count = data[6] << 8 | data[7], has_address = 0;
	int is_dns_target = !strcmp(config->kind, "dns");
	parse_address(config->expected_address, 0, &expected);
	size_t address_size = nameserver.ss_family == AF_INET ? 4 : 16;
	for (size_t offset = size; record_count-- > 0;) {
		offset = skip_dns_name(data, offset, (size_t)received);
		if (offset + 10 > (size_t)received)
			break;
		size_t length = (size_t)(data[offset + 8] << 8 | data[offset + 9]);
		if (offset + 10 + length > (size_t)received)
			break;
		if (data[offset] == 0 && data[offset + 1] == (address_size == 4 ? A : AAAA) && length == address_size) {
			char text[INET6_ADDRSTRLEN];
			inet_ntop(nameserver.ss_family, data + offset + 10, text, sizeof text);
			parse_address(text, config->port, &resolved);
			has_address = 1;
			if (!is_dns_target)
				break;
			((struct sockaddr_in *)&resolved)->sin_port = 0;
			if (!memcmp(&resolved, &expected, sizeof resolved)) {
				finish_probe(probe, OK);
				return;
			}
		}
		offset += 10 + length;
	}
	if (!has_address || is_dns_target) {
		finish_probe(probe, has_address ? CONTENT : NAME);
		return;
	}
	close(probe->fd);
	probe->state = CONNECTING;
	connect_to(probe, &resolved, SOCK_STREAM);
}

/* Copies the request with the jar's cookies, which may change while it is being sent. Returns 0 without memory. */
static int add_cookie_header(struct probe *probe)
{
	const struct target *config = &targets[probe->target];
	size_t offset = config->cookie_offset, size = config->jar->size - 2; /* without the last "; " */
	probe->request_size = config->request_size + strlen("Cookie: \r\n") + size;
	if (!(probe->request = malloc(probe->request_size)))
		return 0;
	char *end = mempcpy(probe->request, config->request, offset);
	end = mempcpy(end, "Cookie: ", 8);
	end = mempcpy(end, config->jar->text, size);
	end = mempcpy(end, "\r\n", 2);
	memcpy(end, config->request + offset, config->request_size - offset);
	return 1;
}

static void send_request(struct probe *probe);

static void start_probe(int target, int64_t sent)
{
	struct target *config = &targets[target];
	struct sockaddr_storage destination;
	unsigned char query[512];
	struct probe next = {.state = CONNECTING, .fd = -1, .target = target, .seq = config->seq, .due = config->due,
	    .sent = sent, .request_size = config->request_size}, *probe = probes;
	if (sent - config->due > config->interval) {
		log_probe(&next, SKIPPED);
		return;
	}
	while (probe < probes + MAX_PROBES && probe->state != FREE)
		probe++;
	next.follows_drop = check_pool(config);
	next.slot = &config->pool[config->seq % config->pool_size];
	if (probe == probes + MAX_PROBES || sent < config->paused_until) {
		log_probe(&next, sent < config->paused_until ? THROTTLED : SKIPPED);
		return;
	}
	if (probe == first_unused)
		first_unused++;
	*probe = next;
	if (borrow_connection(probe)) {
		send_request(probe); /* at once: if the peer closes the connection after the check, the probe fails */
		return;
	}
	if (strcmp(config->kind, "dns") && parse_address(config->host, config->port, &destination)) {
		connect_to(probe, &destination, SOCK_STREAM);
		return;
	}
	size_t size = build_dns_query(probe, query);
	if (!size || !nameserver.ss_family) {
		finish_probe(probe, NAME);
		return;
	}
	probe->state = RESOLVING;
	connect_to(probe, &nameserver, SOCK_DGRAM);
	if (probe->state == RESOLVING && send(probe->fd, query, size, 0) < 0)
		finish_probe(probe, outcome_for_errno(errno));
}

static void send_request(struct probe *probe)
{
	const struct target *config = &targets[probe->target];
	int error = 0;
	socklen_t size = sizeof error;
	getsockopt(probe->fd, SOL_SOCKET, SO_ERROR, &error, &size);
	if (error || (!config->request_size && !config->expected_size)) {
		finish_probe(probe, error ? outcome_for_errno(error) : OK);
		return;
	}
	if (config->jar && config->jar->size && !probe->written && !probe->request && !add_cookie_header(probe)) {
		finish_probe(probe, SKIPPED);
		return;
	}
	const char *request = probe->request ? probe->request : config->request;
	ssize_t sent = send(probe->fd, request + probe->written, probe->request_size - probe->written, MSG_NOSIGNAL);
	if (sent < 0 && errno != EAGAIN) {
		finish_probe(probe, outcome_for_errno(errno));
		return;
	}
	probe->written += sent > 0 ? (size_t)sent : 0;
	if (probe->written < probe->request_size)
		return;
	free(probe->request); /* now, because many probes may be waiting for a server that hangs */
	probe->request = nullptr;
	probe->state = READING;
}

/* Searches the next piece of a body for the expected text, which may span several pieces. */
static void search_expected(struct probe *probe, const char *data, size_t size)
{
	static char joined[MAX_EXPECTED + READ_SIZE];
	const struct target *config = &targets[probe->target];
	if (probe->matched)
		return;
	memcpy(joined, probe->tail, probe->tail_size);
	memcpy(joined + probe->tail_size, data, size);
	size += probe->tail_size;
	probe->matched = memmem(joined, size, config->expected, config->expected_size) != nullptr;
	probe->tail_size = size < config->expected_size ? size : config->expected_size;
	memcpy(probe->tail, joined + size - probe->tail_size, probe->tail_size);
}

/* Takes the next piece of a body, and decides as `content_of` in ../http.py does. */
static void classify_content(struct probe *probe, const char *data, size_t size)
{
	for (const char *end = data + size; data < end && probe->content == TEXT; data++) {
		if (*data == '<')
			probe->content = MARKUP;
		else if ((unsigned char)*data < '\t')
			probe->content = OPAQUE;
		else if (!probe->has_text && (*data == '{' || *data == '['))
			probe->content = JSON;
		probe->has_text |= *data > ' ' && *data < 127;
	}
}

static int is_error_key(const char *text, size_t size)
{
	size_t offset = 0;
	for (const char *letter = "errors"; *letter && (offset < size || *letter != 's'); letter++) {
		char escape[] = {'u', '0', '0', (char)('0' + *letter / 16), "0123456789abcdef"[*letter % 16]};
		if (offset < size && text[offset] == *letter)
			offset++;
		else if (offset + 6 <= size && text[offset] == '\\' && !strncasecmp(text + offset + 1, escape, 5))
			offset += 6;
		else
			return 0;
	}
	return offset == size;
}

/* Takes the next byte of a body, and decides as `reports_error` in base/inputs/json_errors.py does. */
static void scan_json(struct json *json, char byte)
{
	int is_space = isspace((unsigned char)byte);
	switch (json->state) {
	case AT_START:
		if (json->size < 3 && byte == "\xef\xbb\xbf"[json->size]) { /* a byte order mark */
			json->size++;
		} else if (!is_space) {
			json->state = byte == '{' ? IN_STRUCTURE : NO_OBJECT;
			json->depth = 1;
		}
		return;
	case IN_STRING:
		if (byte == '"' && !json->is_escaped)
			json->state = json->depth == 1 && is_error_key(json->text, json->size) ? AFTER_KEY : IN_STRUCTURE;
		else if (json->size < sizeof json->text)
			json->text[json->size++] = byte;
		json->is_escaped = byte == '\\' && !json->is_escaped;
		return;
	case AFTER_KEY:
		if (byte == ':')
			json->state = AT_VALUE;
		if (byte == ':' || is_space)
			return;
		break; /* the string was a value */
	case AT_VALUE:
		if (is_space)
			return;
		json->closer = byte == '"' ? '"' : byte == '[' ? ']' : byte == '{' ? '}' : 0;
		if (json->closer || byte == 't') {
			json->state = json->closer ? IN_VALUE : HAS_ERROR;
			return;
		}
		[[fallthrough]];
	case IN_NUMBER:
		if (!isdigit((unsigned char)byte) && byte != '-' && byte != '.')
			break;
		json->state = byte > '0' ? HAS_ERROR : IN_NUMBER;
		return;
	case IN_VALUE:
		if (!is_space || json->closer == '"')
			json->state = byte == json->closer ? IN_STRUCTURE : HAS_ERROR;
		return;
	case IN_STRUCTURE:
		break;
	case HAS_ERROR:
	case NO_OBJECT:
		return;
	}
	json->state = byte == '"' ? IN_STRING : IN_STRUCTURE;
	json->size = 0;
	json->depth += (byte == '{' || byte == '[') - (byte == '}' || byte == ']');
}

/* The three parsers take the next piece of a response, of size 0 at its end, and return an outcome or PENDING. */
static int parse_tcp(struct probe *probe, const char *data, size_t size)
{
	if (!size)
		return probe->received ? CONTENT : CLOSED;
	search_expected(probe, data, size);
	return probe->matched ? OK : PENDING;
}

static int http_complete(const struct probe *probe)
{
	const struct target *config = &targets[probe->target];
	if (probe->status < config->min_status || probe->status > config->max_status)
		return STATUS;
	if (config->expected_size)
		return probe->matched ? OK : CONTENT;
	return probe->json.state == HAS_ERROR ? JSON_ERROR : OK;
}

/* Returns the number at the start of a field, or a negative value if there is none. */
static int64_t parse_number(const char *text, int base)
{
	char *rest;
	int64_t value = strtoll(text, &rest, base);
	return rest != text && strchr(" \t;", *rest) ? value : -1;
}

/* Decides what follows the headers. Source: RFC 9112, section 6.3. */
static int http_headers_end(struct probe *probe)
{
	if (probe->status < 200) {
		probe->part = STATUS_LINE;
		return probe->status == 101 ? PROTOCOL : PENDING;
	}
	if (probe->status == 204 || probe->status == 304 || !strncmp(targets[probe->target].request, "HEAD ", 5))
		return http_complete(probe);
	probe->part = probe->chunked ? CHUNK_SIZE : BODY;
	return probe->chunked || probe->remaining ? PENDING : http_complete(probe);
}

/* Cuts the text before the next `separator` off `*rest`, and trims it. `*rest` becomes nullptr after the last one. */
static char *next_field(char **rest, const char *separator)
{
	char *field = strsep(rest, separator);
	field += strspn(field, " \t");
	for (char *end = field + strlen(field); end > field && (end[-1] == ' ' || end[-1] == '\t');)
		*--end = 0;
	return field;
}

static void read_connection_header(struct probe *probe, char *options)
{
	while (options) {
		const char *option = next_field(&options, ",");
		probe->persistent |= !strcasecmp(option, "keep-alive");
		probe->spent |= !strcasecmp(option, "close");
	}
}

/* Returns whether a cookie's attributes delete it. Source: RFC 6265, section 5.2.2. */
static int is_expired(char *attributes)
{
	int expired = 0;
	while (attributes) {
		char *value = next_field(&attributes, ";"), *rest;
		if (strcasecmp(next_field(&value, "="), "max-age") || !value)
			continue;
		long long seconds = strtoll(value, &rest, 10);
		if (rest != value && !*rest)
			expired = seconds <= 0;
	}
	return expired;
}

static int has_control_character(const char *text)
{
	while ((unsigned char)*text >= ' ' && *text != 127)
		text++;
	return *text != 0;
}

/* Ignores what browsers ignore: a server might reject every later request that had it. */
static void read_set_cookie(struct offer *offer, char *text)
{
	char cookie[MAX_COOKIE + sizeof "=; "];
	char *value = next_field(&text, ";");
	const char *name = next_field(&value, "=");
	if (!*name || !value || offer->count++ >= MAX_COOKIES_PER_RESPONSE)
		return;
	value += strspn(value, " \t");
	if (strlen(name) + strlen(value) > MAX_COOKIE || has_control_character(name) || has_control_character(value))
		return;
	int size = snprintf(cookie, sizeof cookie, "%s=%s; ", name, is_expired(text) ? "" : value);
	remove_cookie(&offer->jar, name, strlen(name));
	add_cookie(&offer->jar, cookie, (size_t)size);
}

/* Returns whether a header says that a cache has responded, like CACHE_HIT_HEADER_PATTERN in ../http.py. */
static int is_cache_hit(const char *text)
{
	if (!strncasecmp(text, "age:", 4))
		return parse_number(text + 4, 10) > 0;
	int is_standard = !strncasecmp(text, "cache-status:", 13);
	if (!is_standard && strncasecmp(text, "x-cache:", 8) && strncasecmp(text, "x-cache-status:", 15) &&
	    strncasecmp(text, "cf-cache-status:", 16))
		return 0;
	for (const char *word = strchr(text, is_standard ? ';' : ':'); word && *word; word++)
		if (!isalpha((unsigned char)word[-1]) && strncasecmp(word, "hit=?0", 6) &&
		    (!strncasecmp(word, "hit", 3) || (!is_standard && !strncasecmp(word, "stale", 5))))
			return 1;
	return 0;
}

/* Returns whether a header hides or replaces the body, like _OPAQUE_HEADER in ../http.py. */
static int is_opaque(char *text)
{
	if (strncasecmp(text, "content-encoding:", 17))
		return !strncasecmp(text, "refresh:", 8);
	text += 17;
	return strcasecmp(next_field(&text, ""), "identity") != 0;
}

static int http_line(struct probe *probe, char *text)
{
	int minor_version;
	switch (probe->part) {
	case STATUS_LINE:
		if (sscanf(text, "HTTP/1.%1d %3d", &minor_version, &probe->status) != 2 || probe->status < 100)
			return PROTOCOL;
		probe->persistent = minor_version > 0;
		probe->remaining = -1;
		probe->chunked = 0;
		probe->part = HEADER;
		return PENDING;
	case HEADER:
		if (!strncasecmp(text, "transfer-encoding:", 18))
			probe->chunked = strcasestr(text, "chunked") != nullptr;
		if (!strncasecmp(text, "content-length:", 15)) {
			int64_t length = parse_number(text + 15, 10);
			if (length < 0 || (probe->remaining >= 0 && probe->remaining != length))
				return PROTOCOL;
			probe->remaining = length;
		}
		if (!strncasecmp(text, "retry-after:", 12))
			probe->retry_after_s = parse_number(text + 12, 10);
		if (is_cache_hit(text))
			probe->content = CACHED;
		if (probe->content == TEXT && is_opaque(text))
			probe->content = OPAQUE;
		if (!strncasecmp(text, "connection:", 11))
			read_connection_header(probe, text + 11);
		/* A line that fills the buffer may have lost its end. */
		if (probe->offer && !strncasecmp(text, "set-cookie:", 11) && strlen(text) < MAX_COOKIE_LINE - 1)
			read_set_cookie(probe->offer, text + 11);
		return *text ? PENDING : http_headers_end(probe);
	case CHUNK_SIZE:
		probe->remaining = parse_number(text, 16);
		probe->part = probe->remaining ? CHUNK : TRAILER;
		return probe->remaining < 0 ? PROTOCOL : PENDING;
	case CHUNK_END:
		probe->part = CHUNK_SIZE;
		return *text ? PROTOCOL : PENDING;
	default:
		return *text ? PENDING : http_complete(probe);
	}
}

static int parse_http(struct probe *probe, const char *data, size_t size)
{
	if (!size) {
		probe->spent = 1;
		return probe->part == BODY && probe->remaining < 0 ? http_complete(probe) : CLOSED;
	}
	if (targets[probe->target].jar && !probe->offer && !(probe->offer = calloc(1, sizeof *probe->offer)))
		return SKIPPED;
	char *line = probe->offer ? probe->offer->line : probe->line;
	size_t line_size = probe->offer ? sizeof probe->offer->line : sizeof probe->line, offset = 0;
	int outcome = PENDING;
	for (size_t consumed; offset < size && outcome == PENDING; offset += consumed) {
		consumed = 1;
		if (probe->part == BODY || probe->part == CHUNK) {
			consumed = size - offset;
			if (probe->remaining >= 0) {
				consumed = (size_t)probe->remaining < consumed ? (size_t)probe->remaining : consumed;
				probe->remaining -= (int64_t)consumed;
			}
			search_expected(probe, data + offset, consumed);
			classify_content(probe, data + offset, consumed);
			for (size_t i = 0; i < consumed; i++)
				probe->checksum = (probe->checksum + (unsigned char)data[offset + i] + 1) * 2654435761u;
			for (size_t i = 0; i < consumed && probe->json.state < HAS_ERROR; i++)
				scan_json(&probe->json, data[offset + i]);
			if (!probe->remaining && probe->part == BODY)
				outcome = http_complete(probe);
			else if (!probe->remaining)
				probe->part = CHUNK_END;
		} else if (data[offset] == '\n') {
			line[probe->length] = 0;
			probe->length = 0;
			outcome = http_line(probe, line);
		} else if (data[offset] != '\r' && probe->length < line_size - 1) {
			line[probe->length++] = data[offset];
		}
	}
	probe->spent |= offset < size; /* a server that sends surplus bytes is out of step with the requests */
	return outcome;
}

/* Headers are compressed and are not read: a call that fails has no message. Source: RFC 9113, sections 4.1 and 6. */
static int parse_grpc(struct probe *probe, const char *data, size_t size)
{
	enum { DATA = 0, HEADERS = 1, RST_STREAM = 3, SETTINGS = 4 };
	enum { END_STREAM = 1, ACK = 1, FRAME_HEADER = 9, MAX_FRAME = 1 << 14 };
	static const char serving[] = {0, 0, 0, 0, 2, 8, 1}, ack[FRAME_HEADER] = {0, 0, 0, SETTINGS, ACK};
	const unsigned char *frame = (const unsigned char *)probe->line;
	for (size_t offset = 0; offset < size; offset++) {
		if (probe->length < FRAME_HEADER) {
			probe->line[probe->length++] = data[offset];
			if (probe->length < FRAME_HEADER)
				continue;
			probe->remaining = frame[0] << 16 | frame[1] << 8 | frame[2];
			if (probe->remaining > MAX_FRAME)
				return PROTOCOL;
		} else {
			probe->remaining--;
			if (frame[3] == DATA && probe->tail_size < sizeof probe->tail)
				probe->tail[probe->tail_size++] = data[offset];
		}
		if (probe->remaining)
			continue;
		int type = frame[3], flags = frame[4];
		probe->length = 0;
		if (type == SETTINGS && !(flags & ACK))
			send(probe->fd, ack, sizeof ack, MSG_NOSIGNAL);
		if (type == RST_STREAM)
			return RESET;
		if (type == DATA && flags & END_STREAM)
			return NOT_SERVING; /* without trailers there is no gRPC status */
		if (type == HEADERS && flags & END_STREAM)
			return probe->tail_size == sizeof serving &&
			    !memcmp(probe->tail, serving, sizeof serving) ? OK : NOT_SERVING;
	}
	return size ? PENDING : CLOSED;
}

static void read_response(struct probe *probe)
{
	static char data[READ_SIZE];
	const char *kind = targets[probe->target].kind;
	int outcome = PENDING;
	while (outcome == PENDING) {
		ssize_t received = recv(probe->fd, data, sizeof data, 0);
		if (received < 0 && errno == EAGAIN)
			return;
		probe->received += received > 0 ? (size_t)received : 0;
		if (received < 0)
			outcome = outcome_for_errno(errno);
		else if (probe->received > MAX_RESPONSE)
			outcome = TOO_LARGE;
		else if (!strcmp(kind, "http"))
			outcome = parse_http(probe, data, (size_t)received);
		else if (!strcmp(kind, "grpc"))
			outcome = parse_grpc(probe, data, (size_t)received);
		else
			outcome = parse_tcp(probe, data, (size_t)received);
	}
	finish_probe(probe, outcome);
}

/* Reads the next entry of REQUESTS; returns 0 when it is missing or invalid. */
static int read_request(FILE *file, struct target *config)
{
	int fields = fscanf(file, "%d %d %d %d %zu %zu %d %zu", &config->interval, &config->timeout,
	    &config->min_status, &config->max_status, &config->request_size, &config->expected_size, &config->reuse,
	    &config->cookie_offset);
	if (fields != 8 || fgetc(file) != '\n' || config->interval < MIN_INTERVAL_US ||
	    config->timeout > MAX_TIMEOUT_US || config->expected_size > MAX_EXPECTED ||
	    config->cookie_offset > config->request_size)
		return 0;
	if (config->cookie_offset && !(config->jar = calloc(1, sizeof *config->jar)))
		return 0;
	size_t size = config->request_size + config->expected_size;
	char *data = calloc(size + 1, 1);
	if (!data || fread(data, 1, size, file) != size)
		return 0;
	config->request = data;
	config->expected = data + config->request_size;
	return 1;
}

/* Reads the DNS server's address, and the cluster's domain from "search NAMESPACE.svc.DOMAIN svc.DOMAIN DOMAIN". */
static void read_resolv_conf(const char *path)
{
	char text[1024];
	FILE *file = fopen(path, "re");
	while (file && fgets(text, sizeof text, file)) {
		char *word = strtok(text, " \t\n");
		int is_nameserver = word && !strcmp(word, "nameserver"), is_search = word && !strcmp(word, "search");
		while ((is_nameserver || is_search) && (word = strtok(nullptr, " \t\n"))) {
			char *port = strchr(word, '#'); /* ADDRESS#PORT as in dig and dnsmasq; a real file has no port */
			if (port)
				*port++ = 0;
			if (is_nameserver && !nameserver.ss_family)
				parse_address(word, port ? (uint16_t)atoi(port) : DNS_PORT, &nameserver);
			if (is_search && !strncmp(word, "svc.", 4))
				snprintf(cluster_domain, sizeof cluster_domain, "%s", word + 3);
		}
	}
	if (file)
		fclose(file);
}

int relay(void); /* relay.c */

/* Without a handler, the first process of a container ignores SIGTERM, and would send until it is killed. */
static void terminate(int number)
{
	_exit(128 + number);
}

int main(int argc, char **argv)
{
	signal(SIGTERM, terminate);
	if (argc == 2 && !strcmp(argv[1], "relay"))
		return relay();
	static struct pollfd polled[MAX_PROBES];
	static struct probe *polled_probes[MAX_PROBES];
	target_count = (argc - FIXED_ARGUMENTS) / ARGUMENTS_PER_TARGET;
	if (argc < FIXED_ARGUMENTS || (argc - FIXED_ARGUMENTS) % ARGUMENTS_PER_TARGET || target_count > MAX_TARGETS) {
		fputs("usage: prober KEY SECONDS RESOLV_CONF REQUESTS [KIND HOST PORT]...\nbuild ID " BUILD_ID "\n",
		    stderr);
		return 4;
	}
	start_time = now();
	read_resolv_conf(argv[3]);
	FILE *requests = fopen(argv[4], "re");
	for (int i = 0; i < target_count; i++) {
		char **arguments = argv + FIXED_ARGUMENTS + i * ARGUMENTS_PER_TARGET;
		targets[i] = (struct target){.kind = arguments[0], .host = arguments[1],
		    .expected_address = arguments[2], .port = (uint16_t)atoi(arguments[2]), .pool_size = POOL_SIZE};
		targets[i].due = START_DELAY_US + MIN_INTERVAL_US * i / target_count;
		if (!requests || !read_request(requests, &targets[i])) {
			fprintf(stderr, "prober: can't read request %d of %s\n", i + 1, argv[4]);
			return 4;
		}
	}
	fcntl(1, F_SETFL, fcntl(1, F_GETFL) | O_NONBLOCK);
	output_size = (size_t)snprintf(output, sizeof output, "evenkeel-inside/1 %.200s\n", argv[1]);
	int64_t end_time = atoll(argv[2]) * 1000000, last_flush = 0;
	for (int64_t loop_time = now(); loop_time < end_time; loop_time = now()) {
		int64_t next_wakeup = last_flush + MIN_INTERVAL_US;
		int polled_count = 0;
		for (int i = 0; i < target_count; i++) {
			struct target *config = &targets[i];
			for (; config->due <= loop_time; config->due += config->interval, config->seq++)
				start_probe(i, loop_time);
			next_wakeup = config->due < next_wakeup ? config->due : next_wakeup;
		}
		for (struct probe *probe = probes; probe < first_unused; probe++) {
			if (probe->state == FREE)
				continue;
			polled[polled_count] = (struct pollfd){.fd = probe->fd,
			    .events = probe->state == CONNECTING ? POLLOUT : POLLIN};
			polled_probes[polled_count++] = probe;
			int64_t deadline = probe->sent + targets[probe->target].timeout;
			next_wakeup = deadline < next_wakeup ? deadline : next_wakeup;
		}
		int64_t wait_us = next_wakeup - now();
		struct timespec wait = {.tv_nsec = wait_us > 0 ? wait_us * 1000 : 0};
		ppoll(polled, (nfds_t)polled_count, &wait, nullptr);
		for (int i = 0; i < polled_count; i++) { /* read what has arrived before checking the timeout */
			struct probe *probe = polled_probes[i];
			if (polled[i].revents && probe->state == RESOLVING)
				read_dns_response(probe);
			else if (polled[i].revents && probe->state == CONNECTING)
				send_request(probe);
			else if (polled[i].revents && probe->state == READING)
				read_response(probe);
			if (probe->state != FREE && now() - probe->sent >= targets[probe->target].timeout)
				finish_probe(probe, TIMEOUT);
		}
		if (now() - last_flush >= MIN_INTERVAL_US) {
			flush_log();
			last_flush = now();
		}
	}
	flush_log();
	return 0;
}
