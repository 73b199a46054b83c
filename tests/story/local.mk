# SPDX-License-Identifier: ISC
#
# Tests that read as stories: a cluster in one process, a fault, a wait in virtual seconds, a claim.
#
#	story_tests += %D%/story_join

EXTRA_DIST += %D%/story.h

story_tests =
story_tests += %D%/story_network
story_tests += %D%/story_links
story_tests += %D%/story_idle
story_tests += %D%/story_restart
story_tests += %D%/story_leave
story_tests += %D%/story_stranger
story_tests += %D%/story_same
story_tests += %D%/story_seeds
story_tests += %D%/story_memory
story_tests += %D%/story_forget
story_tests += %D%/story_gone
story_tests += %D%/story_lost
story_tests += %D%/story_ping
story_tests += %D%/story_queries
story_tests += %D%/story_symptoms
story_tests += %D%/story_ticket

# These stories are slow under sanitizers, and valgrind skips them. The short check runs them optimised,
# except those that contrib/check lists as costly. The full check runs all of them both ways.
story_long =
story_long += %D%/story_backlog
story_long += %D%/story_change
story_long += %D%/story_crash
story_long += %D%/story_events
story_long += %D%/story_join
story_long += %D%/story_kept
story_long += %D%/story_keys
story_long += %D%/story_loss
story_long += %D%/story_partition
story_long += %D%/story_pause
story_long += %D%/story_renew
story_long += %D%/story_scope
story_long += %D%/story_session

# The three slowest: only contrib/check full runs them.
story_longest = %D%/story_clock %D%/story_silence %D%/story_suspicion

if HAVE_CMOCKA
check_PROGRAMS += $(story_tests) $(story_long) $(story_longest)
TESTS += $(story_tests) $(story_long) $(story_longest)
endif
