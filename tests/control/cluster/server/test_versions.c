#include <criterion/criterion.h>
#include <stdio.h>

#include "control/cluster/server/bootstrap/versions.h"
#include "control/state/fsm/command.h"
#include "lictor/bytes.h"

Test(versions, the_oldest_server_decides_what_is_written)
{
        static const struct {
                const char *name;
                struct server_sighting sightings[3];
                uint8_t readable;
        } rows[] = {
            {"all new",
             {{.node_id = "b", .command_version = 9}, {.node_id = "c", .command_version = 9}},
             COMMAND_VERSION},
            {"one says nothing of it",
             {{.node_id = "b", .command_version = 9}, {.node_id = "c"}},
             1},
            {"one is not known", {{.node_id = "b", .command_version = 9}}, 1},
            {"a stranger does not count",
             {{.node_id = "b", .command_version = 9},
              {.node_id = "c", .command_version = 9},
              {.node_id = "d"}},
             COMMAND_VERSION},
        };
        struct raft_configuration servers = {.server_count = 3};

        for (unsigned i = 0; i < 3; i++)
                snprintf(servers.servers[i].node_id, RAFT_NODE_ID_MAX, "%c", 'a' + (int)i);
        for (size_t i = 0; i < ARRAY_LEN(rows); i++)
                cr_expect_eq(versions_readable(&servers, "a", rows[i].sightings, 3),
                             rows[i].readable, "%s", rows[i].name);
}
