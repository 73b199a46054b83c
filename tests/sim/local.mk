# SPDX-License-Identifier: ISC
#
# kith-sim from outside: shell scripts that speak TAP. tests/scenario/*.scn are what scenarios.sh
# runs: a new file there is run without a word here.

quick_scripts += %D%/assertions.sh %D%/command.sh %D%/scenarios.sh
slow_scripts += %D%/experiments.sh %D%/scenarios_slow.sh %D%/scorecard.sh %D%/swarm.sh

EXTRA_DIST += tests/scenario %D%/MUTANTS.md %D%/scorecard.awk %D%/scorecard.txt
CLEANFILES += %D%/scorecard.new
