/* SPDX-License-Identifier: ISC */
/* daemon/runtime/clock.h: kithd shares this code with the agent of libkith. */
#include "host/clock.h"
