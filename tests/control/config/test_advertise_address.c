#include "build.h"

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "control/config/advertise_address.h"
#include "lictor/bytes.h"

#define ADVICE ". Please configure one with 'bind' and/or 'advertise'"

// A host's addresses as "lo 127.0.0.1 eth0 10.0.0.1"; an interface in capitals is down.
static size_t read_host(const char *text, struct sockaddr_entry out[8])
{
        size_t count = 0;
        char address[INET6_ADDRSTRLEN], name[SOCKADDR_NAME_MAX];
        int used;

        for (; sscanf(text, " %15s %45s%n", name, address, &used) == 2; text += used, count++) {
                struct sockaddr_entry *entry = &out[count];
                bool v6 = strchr(address, ':') != NULL;

                *entry = (struct sockaddr_entry){.length = v6 ? 16 : 4};
                snprintf(entry->name, sizeof(entry->name), "%s", name);
                cr_assert_eq(inet_pton(v6 ? AF_INET6 : AF_INET, address, entry->bytes), 1);
                entry->flags = name[0] >= 'a' ? SOCKADDR_UP : 0;
                if (strcmp(name, "lo") == 0)
                        entry->flags |= SOCKADDR_LOOPBACK;
        }
        return count;
}

Test(advertise_address, one_is_taken_and_a_choice_is_left_to_the_operator)
{
        static const struct {
                const char *host;
                bool v6;
                const char *expected;
        } rows[] = {
            {"lo 127.0.0.1 eth0 10.20.0.4", false, "10.20.0.4"},
            {"lo 127.0.0.1 eth0 203.0.113.5 eth1 192.168.1.2", false, "192.168.1.2"},
            {"lo 127.0.0.1 DOCKER0 172.17.0.1 eth0 172.31.255.255", false, "172.31.255.255"},
            {"lo 127.0.0.1 eth0 100.127.0.1", false, "100.127.0.1"},
            // A host without a network runs alone.
            {"lo 127.0.0.1 lo ::1", false, "127.0.0.1"},
            {"lo 127.0.0.1 docker0 172.17.0.1 eth0 10.20.0.4 eth0 8.8.8.8", false,
             "Multiple private IPv4 addresses found" ADVICE
             ": -bind=172.17.0.1 (docker0), -bind=10.20.0.4 (eth0), -bind=8.8.8.8 (eth0)"},
            {"lo 127.0.0.1 eth0 172.32.0.1", false,
             "No private IPv4 address found" ADVICE ": -bind=172.32.0.1 (eth0)"},
            {"lo 127.0.0.1 eth0 fe80::1", false, "No private IPv4 address found" ADVICE},
            {"", false, "No private IPv4 address found" ADVICE},
            {"lo ::1 eth0 fe80::1 eth0 2a01::5 eth0 fd00::2 eth0 10.0.0.1", true, "2a01::5"},
            {"lo ::1 eth0 fe80::1 eth0 fd00::2", true, "fd00::2"},
            {"lo ::1 eth0 fe80::1 eth0 10.0.0.1", true, "No public IPv6 address found" ADVICE},
            {"eth0 2a01::5 eth1 2a01::6", true,
             "Multiple public IPv6 addresses found" ADVICE
             ": -bind=2a01::5 (eth0), -bind=2a01::6 (eth1)"},
            {"eth0 fd00::5 eth1 fd00::6", true,
             "Multiple private IPv6 addresses found" ADVICE
             ": -bind=fd00::5 (eth0), -bind=fd00::6 (eth1)"},
        };

        for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
                char address[INET6_ADDRSTRLEN] = "", error[ADVERTISE_ADDRESS_ERROR_MAX] = "";
                struct sockaddr_entry host[8];
                size_t count = read_host(rows[i].host, host);
                int ret = advertise_address_find(host, count, rows[i].v6, address, error);

                cr_expect_str_eq(ret == 0 ? address : error, rows[i].expected, "%zu", i);
        }
}

Test(advertise_address, a_long_list_is_cut)
{
        char address[INET6_ADDRSTRLEN], error[ADVERTISE_ADDRESS_ERROR_MAX];
        static struct sockaddr_entry host[200];

        for (size_t i = 0; i < ARRAY_LEN(host); i++)
                host[i] = (struct sockaddr_entry){.name = "a-long-name-123",
                                                  .length = 16,
                                                  .flags = SOCKADDR_UP,
                                                  .bytes = {0x20, 0x01, 0xff, 0xff, 0xff, 0xff,
                                                            0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
                                                            0xff, 0xff, 0xff, (uint8_t)i}};
        cr_expect_lt(advertise_address_find(host, ARRAY_LEN(host), true, address, error), 0);
        cr_expect_lt(strlen(error), sizeof(error));
}

static struct built build_on(const char *host, const char *flags, const char *advertise_address)
{
        struct sockaddr_entry entries[8];
        struct config_input input = {.interfaces = entries,
                                     .interface_count = read_host(host, entries),
                                     .advertise_address = advertise_address};
        struct built built;

        input.flags = json_loads(flags, 0, NULL);
        config_build(&input, &built.config, &built.report);
        json_decref(input.flags);
        return built;
}

Test(advertise_address, it_is_advertised_unless_the_settings_name_one)
{
        static const char several[] = "eth0 10.0.0.1 docker0 172.17.0.1 eth0 fd00::2";
        static const struct {
                const char *host, *flags, *advertise_address, *expected;
        } rows[] = {
            {"eth0 10.0.0.1 eth0 fd00::2", "{\"data_dir\": \"/d\"}", NULL, "10.0.0.1"},
            {several, "{\"data_dir\": \"/d\"}", NULL, NULL},
            {several, "{\"data_dir\": \"/d\", \"bind_addr\": \"10.0.0.1\"}", NULL, "10.0.0.1"},
            {several, "{\"data_dir\": \"/d\", \"advertise_addr\": \"10.0.0.9\"}", NULL, "10.0.0.9"},
            {several, "{\"data_dir\": \"/d\", \"bind_addr\": \"::\"}", NULL, "fd00::2"},
            {several, "{\"data_dir\": \"/d\", \"bind_addr\": \"[::]\"}", NULL, "fd00::2"},
            {several, "{\"data_dir\": \"/d\", \"bind_addr\": \"[fd00::2]\"}", NULL, "fd00::2"},
            // As found at the start, before there was a second one.
            {several, "{\"data_dir\": \"/d\"}", "10.0.0.1", "10.0.0.1"},
        };

        for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
                struct built b = build_on(rows[i].host, rows[i].flags, rows[i].advertise_address);

                if (rows[i].expected == NULL) {
                        cr_expect_null(b.config);
                        cr_expect_not_null(strstr(b.report.error, "Multiple private IPv4"));
                } else {
                        cr_assert_not_null(b.config, "%zu: %s", i, b.report.error);
                        cr_expect_str_eq(b.config->advertise_address, rows[i].expected, "%zu", i);
                        cr_expect_str_eq(b.config->tagged_addresses[0].value, rows[i].expected);
                        cr_expect_null(strchr(b.config->bind_address, '['));
                }
                built_fini(&b);
        }
}
