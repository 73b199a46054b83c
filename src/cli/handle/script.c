/* SPDX-License-Identifier: ISC */
#include "cli/handle/script.h"

#include "cli/handle/waiting.h"
#include "cli/host/child.h"
#include "client/exchange.h"
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

static bool prepare(const void *invocation)
{
	setpgid(0, 0); /* the script's `kill 0` must not reach the worker */
	kith_waiting_reset();
	return kith_invocation_export(invocation);
}

static void append(struct kith_script_result *r, const char *text, size_t len)
{
	const size_t excess =
		r->len + len > KITH_SCRIPT_OUTPUT_MAX ? r->len + len - KITH_SCRIPT_OUTPUT_MAX : 0;

	r->len -= excess;
	memmove(r->output, r->output + excess, r->len);
	memcpy(r->output + r->len, text, len);
	r->len += len;
	r->output[r->len] = '\0';
}

/* Waits for one piece of output or news of the child. Sets *output to -1 at its end. */
static void collect(struct kith_child *child, int *output, int64_t deadline_ms,
		    struct kith_script_result *r)
{
	struct pollfd p[] = {{*output, POLLIN, 0}, {child->link, POLLIN, 0}};
	char chunk[KITH_SCRIPT_OUTPUT_MAX];
	ssize_t len;

	kith_wait_inputs(p, 2, deadline_ms);
	kith_child_update(child);
	if (p[0].revents == 0)
		return;
	len = read(*output, chunk, sizeof(chunk));
	if (len > 0)
		append(r, chunk, (size_t)len);
	else
		*output = -1;
}

static int await_result(const struct kith_handler *h, struct kith_child *child, int output,
			struct kith_script_result *r)
{
	const int64_t deadline_ms = kith_now_ms() + h->timeout_ms;
	bool has_ended = false;
	char note[64];

	while (!has_ended && !kith_got_stop && kith_now_ms() < deadline_ms) {
		collect(child, &output, deadline_ms, r);
		has_ended = child->has_exited && output < 0;
	}
	if (has_ended)
		kith_child_release(child);
	else
		kith_child_end(child);
	while (child->link >= 0)
		collect(child, &output, INT64_MAX, r);
	collect(child, &output, 0, r);
	r->status = child->status;
	if (has_ended)
		return 0;
	if (kith_got_stop)
		return EINTR;
	r->status = KITH_SCRIPT_TIMED_OUT;
	snprintf(note, sizeof(note), "%stimed out after %gs\n",
		 r->len > 0 && r->output[r->len - 1] != '\n' ? "\n" : "",
		 (double)h->timeout_ms / 1000);
	append(r, note, strlen(note));
	return 0;
}

int kith_script_run(const struct kith_handler *h, const struct kith_invocation *in,
		    struct kith_script_result *result)
{
	struct kith_program program = {.script = h->script,
				       .kill_after_ms = KITH_SCRIPT_KILL_AFTER_MS,
				       .prepare = prepare,
				       .ctx = in};
	FILE *input = kith_child_new_input();
	struct kith_child child;
	int output[2], error;

	*result = (struct kith_script_result){0};
	if (input == NULL)
		return errno;
	kith_invocation_write_input(in, input);
	if (!kith_child_rewind(input) || pipe2(output, O_CLOEXEC) != 0) {
		error = errno;
		fclose(input);
		return error;
	}
	program.input = fileno(input);
	program.output = output[1];
	error = kith_child_start(&child, &program);
	fclose(input);
	close(output[1]);
	if (error == 0)
		error = await_result(h, &child, output[0], result);
	close(output[0]);
	return error;
}
