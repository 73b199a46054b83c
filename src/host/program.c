/* SPDX-License-Identifier: ISC */
#include "host/program.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Replaces the end of this program's directory. Returns true if the result is a program. */
static bool is_near(const char *own_end, const char *other_end, const char *name,
		    char path[PATH_MAX])
{
	const size_t own_len = strlen(own_end), added = strlen(other_end) + strlen(name) + 2;
	const ssize_t len = readlink("/proc/self/exe", path, PATH_MAX - added);
	char *slash = len > 0 ? memrchr(path, '/', (size_t)len) : NULL;

	if (slash == NULL || (size_t)(slash - path) < own_len ||
	    memcmp(slash - own_len, own_end, own_len) != 0)
		return false;
	snprintf(slash - own_len, added, "%s/%s", other_end, name);
	return access(path, X_OK) == 0;
}

/* In a build directory, a program may be libtool's script for the one in .libs. */
const char *kith_program_find(const char *name, char path[PATH_MAX])
{
	if (!is_near("/sbin", "/libexec/kith", name, path) &&
	    !is_near("/bin", "/libexec/kith", name, path) && !is_near("", "", name, path) &&
	    !is_near("/.libs", "", name, path))
		snprintf(path, PATH_MAX, "%s/%s", KITH_LIBEXEC_DIR, name);
	return path;
}
