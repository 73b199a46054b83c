/* SPDX-License-Identifier: ISC */
/* kith-check and kith-containers both need libcurl, which is most of either. So the archive links them
 * into one file, with --wrap=main, and gives that file both names. */
#include "containers/follow.h"

#include <string.h>

int check_main(void) __asm__("__real_main");
int either_main(int argc, char **argv) __asm__("__wrap_main");

int either_main(int argc, char **argv)
{
	const char *slash = argc > 0 ? strrchr(argv[0], '/') : NULL;

	return slash != NULL && strcmp(slash, "/kith-containers") == 0
		       ? kith_containers_main(argc, argv)
		       : check_main();
}
