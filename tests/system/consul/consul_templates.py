# SPDX-License-Identifier: ISC
"""The template that long_consul_clients.py renders from Consul and from kithd, and its changes."""

from clients import recipe

SERVICE_QUERIES = ["web", "v1.web", "v2.web|any", "web@lab", "web~h1", "web|any", "web|passing,warning",
                   "web|warning", "web|critical", "web|maintenance", "db", "none"]
# The service named consul is a listed difference.
OTHER_QUERIES = """
details:{{ range service "web|any" }} {{ .Node }},{{ .NodeAddress }},{{ .Name }},{{ .Address }},\
{{ .Port }},{{ .Tags }},{{ .ServiceMeta.env }},{{ .Weights.Passing }},{{ .Status }}{{ end }}
byTag:{{ range $tag, $all := service "web" | byTag }} {{ $tag }}={{ len $all }}{{ end }}
services:{{ range services }}{{ if ne .Name "consul" }} {{ .Name }}{{ .Tags }}{{ end }}{{ end }}
services@lab:{{ range services "@lab" }}{{ if ne .Name "consul" }} {{ .Name }}{{ end }}{{ end }}
nodes:{{ range nodes }} {{ .Node }}={{ .Address }},{{ .Datacenter }},{{ .TaggedAddresses.lan }}{{ end }}
nodes@lab:{{ range nodes "@lab" }} {{ .Node }}{{ end }}
node:{{ with node }} {{ .Node.Node }} {{ .Node.Address }}{{ end }}
node h2:{{ with node "h2@lab" }}{{ range .Services }} {{ .ID }}:{{ .Port }}{{ .Tags }}{{ end }}{{ end }}
node none:{{ with node "none" }}{{ if .Node }} found{{ end }}{{ end }}
datacenters: {{ datacenters }} {{ datacenters true }}
"""
FIRST = "nodes@lab: h1 h2 h3"
# The number of the host, a path below /v1/agent/, its body, and a line that it makes appear.
STEPS = [
    (1, "service/register", {"Name": "web", "ID": "a", "Port": 80, "Tags": ["v1"], "Meta": {"env": "prod"},
                             "Weights": {"Passing": 5, "Warning": 1}}, "v1.web: a"),
    (2, "service/register", {"Name": "web", "ID": "b", "Port": 81, "Tags": ["v2", "v1"],
                             "Check": {"TTL": "1h"}}, "web|critical: b"),
    (2, "check/warn/service:b", None, "web|warning: b"),
    (2, "check/pass/service:b", None, "web: a b"),
    (2, "service/register", {"Name": "db", "Port": 5432}, "services@lab: db web"),
    (2, "service/register", {"Name": "db", "Port": 5433, "Tags": ["main"]},
     "node h2: db:5433[main] b:81[v1 v2]"),
    (1, "service/maintenance/a?enable=true", None, "web|maintenance: a"),
    (1, "service/maintenance/a?enable=false", None, "web: a b"),
    (2, "check/fail/service:b", None, "web|critical: b"),  # only Consul keeps a pass across a drain
    (2, "maintenance?enable=true", None, "web|maintenance: b"),
    (2, "maintenance?enable=false", None, "db: db"),
    (2, "service/deregister/db", None, "services@lab: web"),
    (2, "service/deregister/b", None, "web|any: a"),
    (1, "service/deregister/a", None, "services:"),
]


def template():
    services = "\n".join('%s:{{ range service "%s" }} {{ .ID }}{{ end }}' % (query, query)
                         for query in SERVICE_QUERIES)
    return services + OTHER_QUERIES + recipe("kith-consul.7", "consul-template")
