# SPDX-License-Identifier: ISC
"""Turns an answer of Consul into the answer expected of kithd.

Each function marked @listed is one entry under "Differences from Consul" in kith-consul(7). Any
other difference fails long_consul.py.
"""

import collections
import json
import re

from consul_steps import FOREIGN, SECOND_INTERFACE, STATES, own_names

LISTED = collections.Counter()  # how often each entry explained a difference
MAINTENANCE = "_service_maintenance:"


def listed(entry):
    """Decorates a function that changes its first argument in place."""
    LISTED[entry] = 0

    def decorate(function):
        def counted(value, *more):
            before = json.dumps(value, sort_keys=True)
            function(value, *more)
            LISTED[entry] += json.dumps(value, sort_keys=True) != before
        return counted
    return decorate


def objects(value):
    """Yields every JSON object in the value, the innermost first."""
    if isinstance(value, (dict, list)):
        for item in list(value.values() if isinstance(value, dict) else value):
            yield from objects(item)
    if isinstance(value, dict):
        yield value


def services_in(body):
    """Yields each service with the prefix of its keys."""
    for item in objects(body):
        if "ServiceWeights" in item or "Weights" in item:
            yield item, "Service" if "ServiceWeights" in item else ""


def checks_in(body):
    return (item for item in objects(body) if "CheckID" in item)


@listed("Identifiers")
def drop_identifiers(body):
    for item in objects(body):
        for key in "CreateIndex", "ModifyIndex", "ContentHash":
            item.pop(key, None)
        if re.fullmatch(r"[0-9a-f-]{36}", str(item.get("ID"))):
            del item["ID"]
        item.pop("consul-network-segment", None)


@listed("Servers")
def drop_server(body):
    for item in objects(body):
        item.pop("consul", None)
        if isinstance(item.get("Services"), list):
            item["Services"] = [service for service in item["Services"] if service["ID"] != "consul"]


@listed("Empty values")
def drop_empty(body):
    """Also drops the keys that differ between Consul's releases."""
    for item in checks_in(body):
        for key in "Interval", "Timeout":
            item.pop(key, None)
    for item, _ in services_in(body):
        if "Node" not in item:
            item.pop("Datacenter", None)
    for item in objects(body):
        if any(key[:1].isupper() for key in item):
            for key in [key for key, value in item.items() if value in (None, "", {}, [], 0, "0s")]:
                del item[key]


@listed("Order")
def sort(body):
    for item in [*objects(body), {"": body}]:
        for key, value in item.items():
            if isinstance(value, list) and key not in ("Tags", "ServiceTags"):
                value.sort(key=lambda row: row if isinstance(row, str) else json.dumps(
                    [row.get("Node") if isinstance(row.get("Node"), str) else "", row.get("CheckID"),
                     row.get("ServiceID"), row.get("ID"),
                     row["Service"].get("ID") if isinstance(row.get("Service"), dict) else ""]))


@listed("Tags")
def refresh_tags(body, services):
    for check in checks_in(body):
        if check["ServiceID"]:
            check["ServiceTags"] = services[check["ServiceID"]]["Tags"]


@listed("Output")
def drop_output(body):
    for check in checks_in(body):
        if check.get("Type") in ("tcp", "http") or check.get("Output") == "not checked yet":
            check.pop("Output", None)


@listed("Tagged addresses")
def drop_made_tags(body):
    for service, prefix in services_in(body):
        for name in "lan_ipv4", "wan_ipv4":
            (service.get(prefix + "TaggedAddresses") or {}).pop(name, None)


@listed("Addresses")
def publish_addresses(body, host, agent, is_external):
    has_further_address = agent and not is_external and any(
        service["Address"] == SECOND_INTERFACE for service in agent.services.values())
    replaced = [host.name, "localhost", "127.0.0.1"] if is_external else own_names(host)
    for service, prefix in services_in(body):
        address, tagged = service[prefix + "Address"], service.get(prefix + "TaggedAddresses") or {}
        for name, entry in list(tagged.items()):
            scheme, tagged_host, rest = re.fullmatch(r"(\w+://|)([^:]*)(.*)", entry["Address"]).groups()
            if tagged_host in replaced and address != FOREIGN:
                is_kept = address == SECOND_INTERFACE or is_external and address not in [*replaced, ""]
                entry["Address"] = scheme + (address if is_kept else host.address()) + rest
            elif tagged_host == FOREIGN and not is_external:
                del tagged[name]
        if address in replaced and address != SECOND_INTERFACE or address == "" and has_further_address:
            service[prefix + "Address"] = host.address()


def overall_checks(service, node, all_checks):
    """Returns the checks that every host reports for an instance."""
    sid = service["ID"]
    own = [check for check in all_checks if check["ServiceID"] in (sid, "")]
    common = {"Node": node, "ServiceID": sid, "ServiceName": service["Service"],
              "ServiceTags": service["Tags"]}
    checks = [{**common, "CheckID": f"service:{sid}", "Name": f"Service '{service['Service']}' check",
               "Status": max((check["Status"] for check in own if check["Type"] != "maintenance"),
                             key=STATES.index, default="passing")}]
    if any(check["Type"] == "maintenance" for check in own):
        checks.append({**common, "CheckID": MAINTENANCE + sid, "Name": "Service Maintenance Mode",
                       "Status": "critical", "Type": "maintenance"})
    return checks


@listed("Health")
def fold_checks(body, path, node, agent, is_local):
    """`agent` has the services and checks of the host that registered them."""
    def member_checks(checks):
        return [check for check in checks if check["CheckID"] == "serfHealth"
                or (check["CheckID"] == "_node_maintenance" and is_local)]

    route, argument = (path.split("?")[0].split("/", 2) + [""])[1:3]
    all_checks = list(agent.checks.values())
    if route == "service":
        for entry in body:
            overall = overall_checks(entry["Service"], node, all_checks)
            entry["Checks"] = member_checks(entry["Checks"]) + overall
    elif route in ("checks", "node", "state"):
        of_host = [{**check, "Output": check["Output"].split("\n")[0] * (check["Status"] != "passing")}
                   for check in body if is_local and not check["ServiceID"] and check["Type"] == "ttl"]
        body[:] = member_checks(body) + of_host + [
            check for service in agent.services.values()
            for check in overall_checks(service, node, all_checks)
            if argument in {"checks": [service["Service"]], "node": [node],
                            "state": ["any", check["Status"]]}[route]]


@listed("Health")
def drop_notes(body):
    """An instance has one note, for its health or for its drain."""
    for check in checks_in(body):
        if check["ServiceID"]:
            check.pop("Output", None)
            check.pop("Notes", None)


@listed("Health")
def add_overall_check(body, node):
    for entry in objects(body):
        if entry.get("AggregatedStatus") and entry["Service"] and not any(
                check["ServiceID"] and check["Type"] != "maintenance" for check in entry["Checks"]):
            entry["Checks"].append(overall_checks(entry["Service"], node, entry["Checks"])[0])


def normalised(body, path):
    """Removes from either program's answer what the entries declare different."""
    drop_identifiers(body)
    if path.startswith("health/"):
        drop_notes(body)
    for check in checks_in(body):
        if not check.get("Type") and check["ServiceID"]:
            check.pop("Output", None)
    for rule in drop_output, drop_empty, sort:
        rule(body)
    return body


def expected(body, path, host, agent, is_local, is_external):
    if not isinstance(body, (dict, list)):
        return body and body.removeprefix("rpc error making call: ")  # Consul's client agents add it
    drop_server(body)
    refresh_tags(body, agent and agent.services)
    drop_made_tags(body)
    if path.startswith("health/"):
        fold_checks(body, path, host.name, agent, is_local)
    if path.startswith("agent/"):
        for check in checks_in(body):  # Consul 1.7 omits the type under agent/health
            check["Type"] = agent.checks[check["CheckID"]]["Type"]
        add_overall_check(body, host.name)
    else:
        publish_addresses(body, host, agent, is_external)
    return normalised(body, path)
