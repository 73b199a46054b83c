# SPDX-License-Identifier: ISC

quick_scripts += %D%/consul.sh

EXTRA_DIST += %D%/consul_caller.go %D%/consul_client.py %D%/consul_differences.py \
	%D%/consul_filters.py %D%/consul_pair.py %D%/consul_steps.py %D%/consul_templates.py \
	%D%/harness.py %D%/long_consul.py %D%/long_consul_catalog.py %D%/long_consul_clients.py \
	%D%/long_consul_files.py %D%/long_consul_go.py %D%/long_consul_move.py \
	%D%/long_consul_parameters.py %D%/move_clients.py
