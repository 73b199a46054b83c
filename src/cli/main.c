/* SPDX-License-Identifier: ISC */
#include "cli/dispatch.h"

int main(int argc, char **argv)
{
	return kith_cli_run(argc, argv, stdout, stderr);
}
