#include <criterion/criterion.h>
#include <stdio.h>

#include "control/api/v1/lictor/why/records.h"
#include "control/base/json/json_text.h"
#include "control/dns/zones/zonefile/zonefile.h"
#include "dataplane/dns/dns_types.h"
#include "lictor/random.h"
#include "tests/control/dns/zones/fixture.h"

#define X16          "xxxxxxxxxxxxxxxx"
#define X56          X16 X16 X16 "xxxxxxxx"
#define X63          X56 "xxxxxxx"
#define BYTES(text)  text, sizeof(text) - 1
#define REGEXP(text) "a NAPTR 1 1 u E2U+sip \"" text "\" ."

static const struct lictor_zone ready = {0};
static char error[FIXTURE_ERROR_MAX];

static struct fixture_answer ask(const struct zone_set *set, struct lictor_zone catalog,
                                 const char *text, uint16_t type, unsigned room)
{
        struct dns_name name;

        cr_assert_eq(dns_name_from_text(&name, text), 0);
        return fixture_ask(set, catalog, name.wire, type, room);
}

Test(zones, the_last_record_of_a_text_is_read)
{
        static const struct {
                const char *text, *owner;
                uint32_t ttl_s;
                const char *data;
                size_t length;
        } cases[] = {
            {"A a 1.2.3.4", "\1a\4test", 7, BYTES("\1\2\3\4")},
            {"\xEF\xBB\xBF@ in 1h30M A 1.2.3.4\r\n\x1A", "\4test", 5400, BYTES("\1\2\3\4")},
            {"a 60 IN TXT x\r\tTXT \"a;(\" \\065 \"\"", "\1a\4test", 60, BYTES("\3a;(\1A\0")},
            {"$ttl 1w\na 60 TXT x\nb TXT y ; caf\xE9", "\1b\4test", 604800, BYTES("\1y")},
            {"$ORIGIN b\na\\.x MX(1;c\n\n@)", "\3a.x\1b\4test", 7, BYTES("\0\1\1b\4test\0")},
            {"1.2 0 SRV 0 1 65535 .", "\0011\0012\4test", 0, BYTES("\0\0\0\1\xFF\xFF\0")},
            {"a TYPE999 \\# 2 0 1fF", "\1a\4test", 7, BYTES("\1\xFF")},
            {"$GENERATE 1-6/2 a${-1,3} 9 IN A 1.2.3.$", "\4a004\4test", 9, BYTES("\1\2\3\5")},
            {"$GENERATE 26-26 ${0,5,n} TXT ${0,0,X}$$\\$", "\1a\0011\0010\4test", 7,
             BYTES("\0041A$$")},
            {"$GENERATE 8-8 a TXT \"x \\\"y ${0,0,o}\\\"\"", "\1a\4test", 7, BYTES("\1x\4y 10")},
            {"a TXT x\n$GENERATE 1-2 b$ TXT x\n TXT y", "\1a\4test", 7, BYTES("\1y")},
        };
        static struct zonefile m;

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                zonefile_open(&m, cases[i].text, strlen(cases[i].text),
                              &(struct dns_name){6, "\4test"}, 7);
                while (zonefile_next(&m) == ZONEFILE_RECORD)
                        continue;
                cr_assert_str_eq(m.error, "", "%s: %s", cases[i].text, m.error);
                cr_assert_str_eq((const char *)m.owner.wire, cases[i].owner, "%s", cases[i].text);
                cr_assert(m.record.ttl_s == cases[i].ttl_s && m.record.length == cases[i].length &&
                              memcmp(m.data, cases[i].data, cases[i].length) == 0,
                          "%s", cases[i].text);
        }
}

static void expect_round_trip(const char *type_name, const char *data)
{
        const uint16_t type = why_type_parse(type_name);
        const char *owner = type == DNS_TYPE_SOA || type == DNS_TYPE_NS ? "test." : "a.test.";
        struct fixture_answer answer;
        struct zone_set *set;
        json_t *records;
        char line[512];

        snprintf(line, sizeof(line), "%s %s %s", owner, type_name, data);
        set = fixture_load(line, error);
        cr_assert_not_null(set, "%s: %s", line, error);
        answer = ask(set, ready, owner, type, 1000);
        records = why_records(answer.start, answer.start_length);
        cr_expect_str_eq(json_text(json_array_get(records, 0), "Type"), type_name);
        cr_expect_str_eq(json_text(json_array_get(records, 0), "Data"), data, "%s", line);
        json_decref(records);
        zone_set_destroy(set);
}

Test(zones, every_type_of_the_table_is_named_and_with_fields_loaded_served_and_printed)
{
        static const char *const samples[] = {
            [DNS_FIELD_U8] = "255",
            [DNS_FIELD_U16] = "65535",
            [DNS_FIELD_U32] = "4294967295",
            [DNS_FIELD_PERIOD] = "86400",
            [DNS_FIELD_IPV4] = "192.0.2.1",
            [DNS_FIELD_IPV6] = "2001:db8::1",
            [DNS_FIELD_NAME] = "b.test.",
            [DNS_FIELD_STRING] = "\"\"", // the only one that is valid in all of NAPTR's
            [DNS_FIELD_STRINGS] = "\"a b\" \"\" \"\\\"\\200\"",
            [DNS_FIELD_TEXT] = "\"c;d\"",
            [DNS_FIELD_HEX] = "00AB",
        };

        for (const struct dns_record_type *type = dns_record_types; type->name != NULL; type++) {
                char text[256] = "";

                cr_expect_eq(dns_type_parse(type->name), type->number);
                cr_expect_str_eq(dns_type_text(type->number, (char[DNS_MNEMONIC_SIZE]){0}),
                                 type->name);
                cr_assert_eq(type->fields[ARRAY_LEN(type->fields) - 1], DNS_FIELD_END);
                for (const uint8_t *field = type->fields; *field != DNS_FIELD_END; field++)
                        snprintf(text + strlen(text), sizeof(text) - strlen(text), " %s",
                                 samples[*field]);
                if (*text != '\0') {
                        expect_round_trip(type->name, text + 1);
                        continue;
                }
                snprintf(text, sizeof(text), "a %s \\# 0", type->name);
                cr_expect_null(fixture_load(text, error), "%s", text);
                cr_expect_eq(strstr(error, "signed zones") != NULL, type->is_refused, "%s", error);
        }
        expect_round_trip("CAA", "0 \"issue\" \"\"");
}

Test(zones, mistakes_are_refused_with_their_line)
{
        static const char *const cases[][2] = {
            {"\r\n\r\na A 1.2.3", ":3: '1.2.3': not an IPv4"},
            {"a SRV ( 1 1\n65536 b )", ":2: '65536': not a number"},
            {"\na TXT ( x\n\n", ":2: a parenthesis is not closed"},
            {"a TXT \"x\nb TXT y\"", ":1: a quote is not closed"},
            {"a A", "a field is missing"},
            {"a A 1.2.3.4 5", "one field too many"},
            {"#a A 1.2.3.4", "comments begin"},
            {"a\xC2\xA0 A 1.2.3.4", "not printable ASCII"},
            {"a 2147483647 TXT x", NULL},
            {"a 2147483648 TXT x", "more than"},
            {X63 "." X63 "." X63 "." X56 " TXT x", NULL},
            {X63 "." X63 "." X63 "." X56 "x TXT x", "at most 255"},
            {X63 "x TXT x", "a label 63"},
            {"a TXT xxx" X63 X63 X63 X63, NULL},
            {"a TXT xxxx" X63 X63 X63 X63, "at most 255"},
            {"a..b TXT x", "empty label"},
            {"a.other. TXT x", "outside the zone"},
            {"a\\004test. TXT x", "outside the zone"},
            {"a CH TXT x", "'CH': not a supported"},
            {"a DNAME b", "not supported"},
            {"a TYPE5 \\# 1 ff", "its own form"},
            {"a TYPE999 \\# 2 ff", "so many bytes"},
            {"$DATE 1", "only $ORIGIN"},
            {"\n$GENERATE 255-256 a$ A 1.2.3.$\n\n", ":2: '1.2.3.256': not an IPv4"},
            {"$GENERATE 1-3 a$ TXT x\nb A", ":2: a field is missing"},
            {"$GENERATE 2-1 a$ TXT x", "not a range"},
            {"$GENERATE 1-2/0 a$ TXT x", "not a range"},
            {"$GENERATE 0-65536 a$ TXT x", "more than 65536"},
            {"$GENERATE 1-2 a${0,1,q} TXT x", "not a modifier"},
            {"$GENERATE 1-2 a${-2} TXT x", "negative"},
            {"$GENERATE 1-2 a$ MX 1 b", "in quotes"},
            {"a CNAME b\nb TXT x\nA TXT x", ":3: a name with a CNAME"},
            {"a CNAME b\na CNAME B", NULL},
            {"a SOA a b 1 1 1 1 1", "must be at the apex"},
            {"@ SOA a b 1 1 1 1 1\n@ SOA a b 2 1 1 1 1", "one SOA"},
            {REGEXP("!^\\\\+(1|44)([[:digit:]*-]{3,})$!sip:\\\\2\\\\!@x!i"), NULL},
            {REGEXP("!(.*)!\\1!"), "bad escape"},
            {REGEXP("!^\\+1!x!"), "repeats nothing"},
            {REGEXP("!.*!\\\\1!"), "refers to a group"},
            {REGEXP("!.*!x"), "not of the form"},
            {REGEXP("!(.*!x!"), "no POSIX"},
            {REGEXP("![9-0]!x!"), "no POSIX"},
            {REGEXP("![[:nope:]]!x!"), "no POSIX"},
            {REGEXP("!1{3,2}!x!"), "no POSIX"},
            {"a NAPTR 1 1 u x !a!b! c", "as its replacement"},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct zone_set *set = fixture_load(cases[i][0], error);

                cr_expect(cases[i][1] == NULL ? set != NULL
                                              : set == NULL && strstr(error, cases[i][1]) != NULL,
                          "%s: %s", cases[i][0], error);
                zone_set_destroy(set);
        }
}

Test(zones, a_rule_takes_the_names_of_its_standard)
{
        static const char *const cases[][2] = {
            {"apn=IMS,web service=x-3gpp-pgw:x-gn", "_x-3gpp-pgw._x-gn.ims.apn.test"},
            {"apn=* service=x-3gpp-pgw:x-gn", "topoff.gw1.n.node.test"},
            {"node=a.b topology=topon interface=s5 service=x", "topon.s5.a.b.node.test"},
            {"node=a.b service=x", "a.b.node.test"},
            {"tac=1,0x0aff-2818 service=x", "tac-lb02.tac-hb0b.tac.test"},
            {"mme=0x8001:10 service=x", "mmec0a.mmegi8001.mme.test"},
            {"name=@ service=SIPS+D2T", "_sips._tcp.test"},
            {"name=a.test service=aaa:diameter.tcp", "_diameter._tcp.a.test"},
            {"name=@ service=aaa+ap4:diameter.sctp", "_diameter._sctp._ap4.test"},
            {"number=+123* service=E2U+sip regexp=!.*!sip:x!", "*.3.2.1.test"},
            {"host=a zone=TEST.", "a.test"},
            {"tac=1-4095 service=x flag=a", "tac-lbff.tac-hb0f.tac.test"},
        };
        struct zone_set *set = fixture_load("", error);

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct rule_job job = fixture_job(set);
                struct dns_name wanted;
                bool is_found = false;

                dns_name_from_text(&wanted, cases[i][1]);
                rule_apply(&job, cases[i][0]);
                for (size_t k = 0; k < job.records.count; k++)
                        is_found |= auth_name_below(fixture_owner(&job.records.items[k]).wire,
                                                    &wanted) == 0;
                cr_expect(is_found, "%s: %s", cases[i][0], job.error);
                record_list_fini(&job.records);
        }
        zone_set_destroy(set);
}

Test(zones, a_bad_rule_adds_nothing_and_says_why)
{
        static const char *const cases[][2] = {
            {"", "service is missing"},
            {"service=x", "or node is missing"},
            {"service=x apn", "not KEY=VALUE"},
            {"service=x apm=a", "unknown key"},
            {"service=x apn=a apn=b", "twice"},
            {"service=x apn=a, order=1", "empty"},
            {"service=x apn=a order=65536", "order must be"},
            {"service=x apn=a flag=a port=1", "port has no meaning"},
            {"service=x apn=a flag=u", "go together"},
            {"service=x apn=a host=*.a", "cannot be a wildcard"},
            {"service=x tac=2-1", "is not like"},
            {"service=x tac=0-4095 flag=a", "at most 4096"},
            {"service=x mme=1:256", "GROUP:CODE"},
            {"service=x number=1 regexp=!(!x!", "no POSIX"},
            {"service=x name=a,b.example.", "outside the zone"},
            {"service=x name=a zone=tes", "no such zone"},
            {"service=x name=a,FIXED", "static records"},
            {"host=a.b.wild", "static records"},
            {"host=a.child", "static records"},
            {"host=@", "static records"},
        };
        struct zone_set *set =
            fixture_load("fixed TXT x\n*.wild TXT x\nchild NS a.\n@ AAAA ::1", error);

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct rule_job job = fixture_job(set);

                cr_expect(rule_apply(&job, cases[i][0]) < 0 && job.records.count == 0 &&
                              strstr(job.error, cases[i][1]) != NULL,
                          "%s: %s", cases[i][0], job.error);
                record_list_fini(&job.records);
        }
        zone_set_destroy(set);
}

Test(zones, names_exist_while_they_or_those_below_are_claimed)
{
        // Each is the parent of the next, and is claimed by two.
        static const char *const rules[] = {"host=a.test", "host=b.a.test", "host=c.b.a.test"};
        struct zone_set *set = fixture_load("", error);
        struct claim *held[2 * ARRAY_LEN(rules)] = {0};
        struct rule_job job = fixture_job(set);
        struct claims claims;
        uint64_t seed = 1;

        claims_init(&claims, set);
        for (size_t i = 0; i < ARRAY_LEN(rules); i++)
                rule_apply(&job, rules[i]);
        for (unsigned step = 0; step < 2000; step++) {
                const size_t pick = random_next(&seed) % ARRAY_LEN(held);
                bool exists = false;

                if (held[pick] != NULL)
                        claims_release(&claims, held[pick]);
                held[pick] =
                    held[pick] != NULL ? NULL : claims_take(&claims, &job.records.items[pick / 2]);
                if (step % 3 != 0)
                        continue;
                claims_publish(&claims);
                for (size_t i = ARRAY_LEN(rules); i-- > 0;) {
                        const struct fixture_answer got =
                            ask(set, ready, rules[i] + 5, DNS_TYPE_A, 500);
                        const bool is_held = held[2 * i] != NULL || held[2 * i + 1] != NULL;

                        exists |= is_held;
                        cr_assert(got.answers == is_held &&
                                      got.rcode == (exists ? DNS_NOERROR : DNS_NXDOMAIN),
                                  "step %u", step);
                }
        }
        claims_fini(&claims);
        record_list_fini(&job.records);
        zone_set_destroy(set);
}

Test(zones, records_beyond_a_message_are_left_out_and_counted)
{
        const unsigned fitting = AUTH_RRSET_BYTES_MAX / DNS_RECORD_A_LENGTH;
        struct zone_set *set = fixture_load("", error);
        struct rule_job job = fixture_job(set);
        struct claim *last = NULL;
        struct claims claims;

        claims_init(&claims, set);
        for (unsigned i = 0; i <= fitting; i++) {
                store_be32(job.instance.ipv4.bytes, i);
                rule_apply(&job, "host=a");
                last = claims_take(&claims, &job.records.items[i]);
        }
        claims_publish(&claims);
        cr_assert_eq(claims.incomplete_count, 1);
        cr_assert_eq(ask(set, ready, "a.test", DNS_TYPE_A, 65000).answers, fitting);
        claims_release(&claims, last);
        claims_publish(&claims);
        cr_assert_eq(claims.incomplete_count, 0);
        claims_fini(&claims);
        record_list_fini(&job.records);
        zone_set_destroy(set);
}

Test(zones, an_rrset_is_whole_or_the_answer_truncated)
{
        struct zone_set *set =
            fixture_load("s SRV 1 1 1 h\n SRV 1 1 2 h\nh A 1.2.3.4\n AAAA ::1", error);

        for (unsigned room = 0; room < 120; room++) {
                const struct fixture_answer got = ask(set, ready, "s.test", DNS_TYPE_SRV, room);

                cr_assert_eq(got.answers, room < 52 ? 0 : 2);
                cr_assert_eq(got.flags & DNS_FLAG_TC, room < 52 ? DNS_FLAG_TC : 0);
        }
        zone_set_destroy(set);
}

Test(zones, only_static_names_are_answered_without_the_catalog)
{
        const struct lictor_zone unready = {.unready = true}, stale = {.stale = true};
        struct zone_set *set = fixture_load("a A 1.2.3.4\nw CNAME web.service.consul.", error);

        cr_assert_eq(ask(set, unready, "w.test", DNS_TYPE_A, 500).rcode, DNS_SERVFAIL);
        cr_assert_eq(ask(set, unready, "a.test", DNS_TYPE_AAAA, 500).rcode, DNS_NOERROR);
        cr_assert_eq(ask(set, unready, "b.test", DNS_TYPE_A, 500).rcode, DNS_SERVFAIL);
        cr_assert_eq(ask(set, stale, "a.test", DNS_TYPE_A, 500).answers, 1);
        cr_assert_eq(ask(set, stale, "b.test", DNS_TYPE_A, 500).verdict, DNS_PUNT);
        zone_set_destroy(set);
}

// Ask with EDNS while the catalog is old. returns  the extended error's code, or -1.
static int ask_aged(const struct zone_set *set, char label)
{
        uint8_t data[512] = "\0\0\0\0\0\1\0\0\0\0\0\1\1?\4test\0\0\1\0\1\0\0\x29\2";
        struct dns_message message = {.data = data, .length = 35, .capacity = sizeof(data)};
        struct dns_policy *policy =
            dns_policy_compile(&(struct dns_policy_settings){.extended_errors = true});
        struct dns_zone *zone;
        const uint8_t *text;

        data[13] = (uint8_t)label;
        cr_assert_eq(
            dns_zone_create(&(struct lictor_zone){.domain = "consul", .datacenter = "dc1"}, &zone),
            0);
        dns_respond_burst(&(struct dns_env){.zone = zone,
                                            .table = set->auth.table,
                                            .random = &(struct dns_random){0},
                                            .auth = &set->auth,
                                            .policy = policy,
                                            .origin = {1, DNS_STALE_AGE_S + 1}},
                          &message, 1);
        dns_zone_destroy(zone);
        free(policy);
        text = memmem(data, message.length, BYTES("no contact"));
        return text != NULL ? load_be16(text - 2) : -1;
}

Test(zones, only_answers_from_the_catalog_go_stale)
{
        struct zone_set *set = fixture_load("s A 1.2.3.4\nc CNAME r", error);
        struct rule_job job = fixture_job(set);
        struct claims claims;

        claims_init(&claims, set);
        rule_apply(&job, "host=r");
        claims_take(&claims, &job.records.items[0]);
        claims_publish(&claims);
        cr_expect_eq(ask_aged(set, 's'), -1);
        cr_expect_eq(ask_aged(set, 'r'), 3);
        cr_expect_eq(ask_aged(set, 'c'), 3);
        cr_expect_eq(ask_aged(set, 'x'), 19);
        claims_fini(&claims);
        record_list_fini(&job.records);
        zone_set_destroy(set);
}
