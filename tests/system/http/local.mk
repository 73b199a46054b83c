# SPDX-License-Identifier: ISC

quick_scripts += %D%/http.sh %D%/http_apps.py %D%/http_browsers.py %D%/http_session.py \
	%D%/http_watch.py %D%/openapi.py %D%/http_long.py
ci_scripts += %D%/monitoring.py %D%/http_access.sh %D%/http_examples.py %D%/http_readers.py \
	%D%/stock_clients.py %D%/metrics.sh
slow_scripts += %D%/http_session_idle.py

if HAVE_HTTP
slow_scripts += %D%/case_proxy.py
endif

EXTRA_DIST += %D%/harness.py %D%/long_alerts.py %D%/page.py %D%/page_browser.py \
	%D%/page_chromium.py %D%/page_firefox.py %D%/page_instances.py %D%/page_operations.py \
	%D%/page_scenes.py %D%/page_sites.py %D%/sse/read.go %D%/sse/read.js %D%/sse/read.py
