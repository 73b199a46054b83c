/* SPDX-License-Identifier: ISC */
#include "containers/process.h"
#include "base/addr.h"
#include "base/text.h"

#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { TCP_LINE_BYTES = 150 };

static FILE *open_file(int pid, const char *name)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/%s", pid, name);
	return fopen(path, "re");
}

/* The line NSpid has one number for each namespace from this program's down to that of the process. */
bool kith_process_shares_pids(int pid)
{
	FILE *f = pid > 0 ? open_file(pid, "status") : NULL;
	bool is_nested = false;
	char line[256];

	if (f == NULL)
		return false;
	while (fgets(line, sizeof(line), f) != NULL)
		if (strncmp(line, "NSpid:", strlen("NSpid:")) == 0)
			is_nested = strchr(line, '\t') != strrchr(line, '\t');
	fclose(f);
	return !is_nested;
}

bool kith_process_is_visible(int pid)
{
	FILE *f = open_file(pid, "net/tcp");

	return f != NULL && fclose(f) == 0;
}

int kith_process_watch(int pid)
{
	return (int)syscall(SYS_pidfd_open, pid, 0);
}

/* The kernel prints each four bytes of an address as a number in the host's byte order. */
static bool is_loopback(const char *hex)
{
	const size_t count = strlen(hex) / 8;
	uint32_t words[4] = {};
	struct kith_addr a;

	for (size_t i = 0; i < count; i++) {
		char digits[9] = {};

		words[i] = (uint32_t)strtoul(memcpy(digits, hex + 8 * i, 8), NULL, 16);
	}
	a = kith_addr_make(count == 1 ? 4 : 6, (const uint8_t *)words, 0);
	return kith_addr_is_loopback(&a);
}

enum kith_listener kith_listener_search(FILE *table, struct kith_inner_port port)
{
	const unsigned long wanted = port.is_udp ? TCP_CLOSE : TCP_LISTEN;
	enum kith_listener found = KITH_LISTENER_NONE;
	char line[256], addr[33], number[5], state[3];

	while (fgets(line, sizeof(line), table) != NULL) {
		if (sscanf(line, "%*s %32[0-9A-F]:%4[0-9A-F] %*s %2s", addr, number, state) != 3)
			continue;
		if (strtoul(state, NULL, 16) != wanted && !port.is_udp)
			break; /* the listeners come first */
		if (strtoul(state, NULL, 16) != wanted || strtoul(number, NULL, 16) != port.number)
			continue;
		if (!is_loopback(addr))
			return KITH_LISTENER_FOUND;
		found = KITH_LISTENER_LOOPBACK;
	}
	return found;
}

struct kith_socket_counts kith_process_count_sockets(int pid, bool is_udp)
{
	static const char *const starts[2][2] = {{"TCP: inuse ", "TCP6: inuse "},
						 {"UDP: inuse ", "UDP6: inuse "}};
	struct kith_socket_counts counts = {{-1, -1}};
	char line[256];

	for (int i = 0; i < 2; i++) {
		FILE *f = open_file(pid, i == 0 ? "net/sockstat" : "net/sockstat6");
		const char *start = starts[is_udp][i];

		if (f == NULL)
			continue;
		while (fgets(line, sizeof(line), f) != NULL)
			if (strncmp(line, start, strlen(start)) == 0)
				counts.of[i] = strtol(line + strlen(start), NULL, 10);
		fclose(f);
	}
	return counts;
}

bool kith_process_find_listener(int pid, struct kith_inner_port port,
				struct kith_socket_counts counts, enum kith_listener *found)
{
	static const char *const names[2][2] = {{"net/tcp", "net/tcp6"}, {"net/udp", "net/udp6"}};

	*found = KITH_LISTENER_NONE;
	for (int i = 0; i < 2 && *found != KITH_LISTENER_FOUND; i++) {
		char buffer[TCP_LINE_BYTES];
		enum kith_listener here;
		FILE *f;

		if (counts.of[i] == 0)
			continue;
		f = open_file(pid, names[port.is_udp][i]);
		if (f == NULL) /* a kernel may lack IPv6 */
			return i > 0;
		/* With a larger buffer, the kernel would also format the connections. */
		setvbuf(f, buffer, _IOFBF, sizeof(buffer));
		here = kith_listener_search(f, port);
		fclose(f);
		*found = here > *found ? here : *found;
	}
	return true;
}
