/* SPDX-License-Identifier: ISC */
#include "containers/follow.h"

int main(int argc, char **argv)
{
	return kith_containers_main(argc, argv);
}
