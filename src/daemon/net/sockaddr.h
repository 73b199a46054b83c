/* SPDX-License-Identifier: ISC */
/* daemon/net/sockaddr.h: kithd shares this code with the agent of libkith. */
#include "host/sockaddr.h"
