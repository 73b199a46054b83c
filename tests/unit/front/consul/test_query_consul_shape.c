/* SPDX-License-Identifier: ISC */
#include "front/consul/consul_shape.h"
#include "base/mem.h"
#include "directory/grade.h"
#include "codec/json.h"
#include "support/fake_node.h"
#include "support/rpc_client.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static struct kith_node *node;
static struct kith_member *member;
static struct kith_offer offer;
static struct kith_buf buf;
static struct kith_writer w;

static int set_up(void **state)
{
	(void)state;
	node = fake_node_new(4);
	member = fake_node_add(node, "web-1", KITH_STATUS_ALIVE, 100 * KITH_SECOND);
	offer.service = *fake_node_offer(node, member, "web", 8080);
	offer.member = member;
	offer.index = 7;
	kith_buf_init(&buf, &kith_alloc_libc, 1 << 16);
	kith_write_init(&w, &kith_form_json, &buf);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	kith_buf_fini(&buf);
	fake_node_free(node);
	return 0;
}

static struct kith_bytes bytes(const char *s)
{
	return (struct kith_bytes){(const uint8_t *)s, strlen(s)};
}

/* What was written, with ' for ". */
static const char *written(void)
{
	assert_true(kith_write_done(&w));
	kith_buf_add(&buf, "", 1);
	for (uint8_t *p = buf.p; *p != '\0'; p++)
		if (*p == '"')
			*p = '\'';
	return (const char *)buf.p;
}

#define NODE_ID "'00010101-0101-0101-0101-010101010101'"
#define ADDRESSES "'Address':'10.0.0.1','Datacenter':'prod','TaggedAddresses':{'lan':'10.0.0.1'," \
		  "'lan_ipv4':'10.0.0.1','wan':'10.0.0.1','wan_ipv4':'10.0.0.1'}"
#define NODE "{'ID':" NODE_ID ",'Node':'web-1'," ADDRESSES \
	     ",'Meta':{'zone':'a'},'CreateIndex':7,'ModifyIndex':7}"
#define PROXY "{'Mode':'','MeshGateway':{},'Expose':{}}"
#define REST "'Interval':'','Timeout':'','ExposedPort':0,'Definition':{},'CreateIndex':7,'ModifyIndex':7}"
#define ALIVE "{'Node':'web-1','CheckID':'serfHealth','Name':'Serf Health Status','Status':'passing'," \
	      "'Notes':'','Output':'Agent alive and reachable','ServiceID':'','ServiceName':''," \
	      "'ServiceTags':[],'Type':''," REST

static void a_node_has_its_addresses_and_its_tags(void **state)
{
	(void)state;
	kith_consul_write_node(&w, "prod", member, 7);
	assert_string_equal(written(), NODE);
}

static void a_tag_of_the_name_zone_is_told_instead_of_it(void **state)
{
	(void)state;
	fake_node_tags(member, "\x82\xA4rack\xA2r1\xA4zone\xA1x", 16);
	kith_consul_write_node(&w, "prod", member, 7);
	rpc_holds(written(), "'Meta':{'rack':'r1','zone':'x'},");
}

static void a_node_may_have_addresses_of_both_families(void **state)
{
	(void)state;
	member->addrs[1] = (struct kith_addr){.ip = {0xFD, [15] = 1}, .port = 5484, .family = 6};
	member->addr_count = 2;
	kith_consul_write_node(&w, "prod", member, 7);
	rpc_holds(written(), "'Address':'10.0.0.1',");
	rpc_holds((const char *)buf.p, "'lan':'10.0.0.1','lan_ipv4':'10.0.0.1','lan_ipv6':'fd00::1',"
				       "'wan':'10.0.0.1','wan_ipv4':'10.0.0.1','wan_ipv6':'fd00::1'}");
}

static void a_health_entry_has_the_checks_of_its_node_too(void **state)
{
	(void)state;
	kith_consul_write_health(&w, "prod", &offer, NULL);
	assert_string_equal(written(),
			    "{'Node':" NODE ",'Service':{'ID':'web','Service':'web','Tags':[],'Address':'',"
			    "'Meta':{},'Port':8080,'Weights':{'Passing':1,'Warning':1},"
			    "'EnableTagOverride':false,'Proxy':" PROXY ",'Connect':{},'CreateIndex':7,"
			    "'ModifyIndex':7},'Checks':[" ALIVE ",{'Node':'web-1','CheckID':'service:web',"
			    "'Name':'Service 'web' check','Status':'passing','Notes':'','Output':'',"
			    "'ServiceID':'web','ServiceName':'web','ServiceTags':[],'Type':''," REST "]}");
}

static void a_catalogue_entry_is_flat(void **state)
{
	(void)state;
	offer.service.id = bytes("web-a");
	offer.service.tags = bytes("\x92\xA2v1\xA1x");
	offer.service.meta = bytes("\x81\xA3" "env\xA4prod");
	offer.service.addrs = bytes("\x92\xA8" "10.0.9.9\xA1h");
	offer.service.ports = bytes("\x81\xA5" "admin\x09");
	offer.service.weight = 5;
	kith_consul_write_catalog(&w, "prod", &offer);
	assert_string_equal(
		written(), "{'ID':" NODE_ID ",'Node':'web-1'," ADDRESSES ",'NodeMeta':{'zone':'a'},"
			   "'ServiceKind':'','ServiceID':'web-a','ServiceName':'web',"
			   "'ServiceTags':['v1','x'],"
			   "'ServiceAddress':'10.0.9.9','ServiceTaggedAddresses':{'admin':{"
			   "'Address':'10.0.9.9','Port':9}},'ServiceWeights':{'Passing':5,'Warning':1},"
			   "'ServiceMeta':{'env':'prod'},'ServicePort':8080,'ServiceSocketPath':'',"
			   "'ServiceEnableTagOverride':false,'ServiceProxy':" PROXY ",'ServiceConnect':{},"
			   "'CreateIndex':7,'ModifyIndex':7}");
}

static void an_agents_service_names_the_datacenter(void **state)
{
	(void)state;
	offer.service.ports = bytes("\x81\xA5" "admin\x09");
	kith_consul_write_service(&w, &offer, &(struct kith_consul_local){.datacenter = "prod"});
	rpc_holds(written(), "'TaggedAddresses':{'admin':{'Address':'10.0.0.1','Port':9}},");
	rpc_holds((const char *)buf.p, "'Connect':{},'Datacenter':'prod'}");
}

static void a_member_has_serfs_state(void **state)
{
	static const struct {
		enum kith_status status;
		const char *text;
	} rows[] = {{KITH_STATUS_ALIVE, "'Status':1,"},      {KITH_STATUS_SUSPECT, "'Status':1,"},
		    {KITH_STATUS_RESTARTING, "'Status':1,"}, {KITH_STATUS_LEFT, "'Status':3,"},
		    {KITH_STATUS_FAILED, "'Status':4,"}};

	(void)state;
	fake_node_tags(member, "\x82\xA4role\xA2" "db\xA1x\xA1y", 13);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		kith_buf_cut(&buf, 0);
		kith_write_init(&w, &kith_form_json, &buf);
		member->status = rows[i].status;
		kith_consul_write_member(&w, "prod", member);
		rpc_holds(written(), rows[i].text);
	}
	rpc_holds((const char *)buf.p,
		  "{'Name':'web-1','Addr':'10.0.0.1','Port':5484,'Tags':{'role':'node','dc':'prod',"
		  "'id':" NODE_ID ",'build':'1.12.0:0.1.0','vsn':'2','segment':'','x':'y'},"
		  "'Status':4,'ProtocolMin':1,"
		  "'ProtocolMax':5,'ProtocolCur':2,'DelegateMin':2,'DelegateMax':5,'DelegateCur':4}");
}

static void maintenance_is_a_check_of_its_own(void **state)
{
	struct kith_consul_check checks[KITH_CONSUL_CHECKS_MAX];

	(void)state;
	offer.service.maintenance = true;
	offer.service.note = bytes("new disk");
	assert_int_equal(kith_consul_offer_checks(&offer, checks), 2);
	kith_consul_write_check(&w, member, &offer, &checks[1], 7);
	rpc_holds(written(), "'CheckID':'_service_maintenance:web','Name':'Service Maintenance Mode',"
			     "'Status':'critical','Notes':'new disk','Output':'','ServiceID':'web',"
			     "'ServiceName':'web','ServiceTags':[],'Type':'maintenance',");
	assert_int_equal(checks[0].status, KITH_SERVICE_PASSING);
	assert_int_equal(checks[0].output.len, 0);
}

static void the_worst_check_is_the_health(void **state)
{
	struct kith_consul_check checks[KITH_CONSUL_CHECKS_MAX];

	(void)state;
	assert_int_equal(kith_consul_health(&offer), KITH_SERVICE_PASSING);
	offer.service.health = KITH_SERVICE_WARNING;
	offer.service.note = bytes("slow");
	assert_int_equal(kith_consul_health(&offer), KITH_SERVICE_WARNING);
	assert_int_equal(kith_consul_offer_checks(&offer, checks), 1);
	assert_int_equal(checks[0].status, KITH_SERVICE_WARNING);
	assert_int_equal(checks[0].output.len, 4);
	offer.service.maintenance = true;
	assert_int_equal(kith_consul_health(&offer), KITH_SERVICE_CRITICAL);
	offer.service.maintenance = false;
	member->quarantined = offer.service.quarantined = true;
	assert_int_equal(kith_consul_health(&offer), KITH_SERVICE_CRITICAL);
	member->quarantined = offer.service.quarantined = false;
	member->status = offer.service.status = KITH_STATUS_FAILED;
	assert_int_equal(kith_consul_health(&offer), KITH_SERVICE_CRITICAL);
	kith_consul_write_health(&w, "prod", &offer, NULL);
	rpc_holds(written(), "'CheckID':'serfHealth','Name':'Serf Health Status','Status':'critical',"
			     "'Notes':'','Output':'Agent not live or unreachable'");
}

/* Clients such as consul-template fetch all instances, and keep those without a critical check. */
static void every_reason_to_omit_an_instance_is_a_critical_check(void **state)
{
	(void)state;
	for (int reason = 0; reason < KITH_REASON_COUNT; reason++) {
		struct kith_offer o = offer;

		member->status = reason == KITH_REASON_LEFT     ? KITH_STATUS_LEFT
				 : reason == KITH_REASON_FAILED ? KITH_STATUS_FAILED
								: KITH_STATUS_ALIVE;
		o.service.status = member->status;
		o.service.unconfirmed = reason == KITH_REASON_UNCONFIRMED; /* as on a replaced host */
		o.service.unreachable = reason == KITH_REASON_UNREACHABLE;
		o.service.maintenance = reason == KITH_REASON_DRAINED;
		o.is_closed = reason == KITH_REASON_CLOSED;
		o.service.silent = reason == KITH_REASON_SILENT;
		o.service.quarantined = reason == KITH_REASON_QUARANTINED;
		o.service.health = reason == KITH_REASON_CRITICAL  ? KITH_SERVICE_CRITICAL
				   : reason == KITH_REASON_WARNING ? KITH_SERVICE_WARNING
								   : KITH_SERVICE_PASSING;
		if (reason == KITH_REASON_EJECTED)
			o.route.breaker = KITH_BREAKER_OPEN;
		assert_int_equal(kith_offer_reason(&o), reason);
		buf.len = 0;
		kith_write_init(&w, &kith_form_json, &buf);
		kith_consul_write_health(&w, "prod", &o, NULL);
		assert_int_equal(strstr(written(), "'Status':'critical'") == NULL, kith_offer_passes(&o));
	}
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(a_node_has_its_addresses_and_its_tags),
		TEST(a_tag_of_the_name_zone_is_told_instead_of_it),
		TEST(a_node_may_have_addresses_of_both_families),
		TEST(a_health_entry_has_the_checks_of_its_node_too),
		TEST(a_catalogue_entry_is_flat),
		TEST(an_agents_service_names_the_datacenter),
		TEST(a_member_has_serfs_state),
		TEST(maintenance_is_a_check_of_its_own),
		TEST(the_worst_check_is_the_health),
		TEST(every_reason_to_omit_an_instance_is_a_critical_check),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
