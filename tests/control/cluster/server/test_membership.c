#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "control/cluster/server/autopilot/membership.h"
#include "lictor/bytes.h"

// Servers are written as an ID and an address, each one character. A member's third one says
// whether it is alive, failed or left.
static void configure(const char *text, struct raft_configuration *out)
{
        memset(out, 0, sizeof(*out));
        for (; *text != '\0'; text += text[2] == ' ' ? 3 : 2) {
                struct raft_server *server = &out->servers[out->server_count++];

                snprintf(server->node_id, sizeof(server->node_id), "%c", text[0]);
                snprintf(server->address, sizeof(server->address), "%c", text[1]);
        }
}

static size_t know(const char *text, struct server_member out[8])
{
        size_t count = 0;

        for (; *text != '\0'; text += text[3] == ' ' ? 4 : 3) {
                struct server_member *member = &out[count++];

                *member = (struct server_member){.life = text[2] == 'a'   ? SERVER_ALIVE
                                                         : text[2] == 'l' ? SERVER_LEFT
                                                                          : SERVER_FAILED};
                snprintf(member->info.node_id, sizeof(member->info.node_id), "%c", text[0]);
                snprintf(member->info.address, sizeof(member->info.address), "%c", text[1]);
        }
        return count;
}

Test(membership, the_configuration_follows_the_members)
{
        static const struct {
                const char *configuration, *members, *plan;
        } cases[] = {
            {"A1 B2 C3", "A1a B2a C3a", ""},
            {"A1 B2", "A1a B2a C3a", "add C"},
            {"A1 B2", "A1a B2a C3f D4l", ""},
            {"A1 B2 C3", "A1a B2f C3l", "drop C"},
            // New addresses, this server's own among them; one without a member waits.
            {"A1 B2 C3", "A4a B5a C3a", "move A, move B"},
            {"A1 B2 C3", "A2a B1a", "move A, move B"},
            {"A1", "A2a", "move A"},
            {"A1 B2", "A1a B3f", ""},
            // An empty disk: D has the name, and so the life, or only the address of C.
            {"A1 B2 C3", "A1a B2a C3l D3a", "drop C, add D"},
            {"A1 B2 C3", "A1a B2a D3a", "replace C by D"},
            {"A1 B2 C3", "A1a B2a D4a", "add D"},
            // B has not been met yet since its address was given to A: it keeps its place.
            {"A1 B2 C3", "A2a C3a", "move A"},
            // A server that is known elsewhere was not replaced.
            {"A1 B2", "A1a B3f D2a", "add D"},
            {"A1 B2", "A1a B3a D2a", "move B, add D"},
            // Nobody adds itself.
            {"B2", "A1a B2a", ""},
        };
        static const char *const words[] = {"add", "move", "drop", "replace"};

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct membership_change changes[MEMBERSHIP_CHANGE_MAX];
                struct raft_configuration configuration;
                struct server_member members[8];
                char plan[200] = "";
                size_t count, len = 0;

                configure(cases[i].configuration, &configuration);
                count = know(cases[i].members, members);
                count = membership_plan(&configuration, members, count, changes);
                for (size_t j = 0; j < count; j++) {
                        const struct membership_change *change = &changes[j];
                        bool replaces = change->kind == MEMBERSHIP_REPLACE;

                        len += (size_t)snprintf(
                            plan + len, sizeof(plan) - len, "%s%s %s%s%s", j > 0 ? ", " : "",
                            words[change->kind],
                            replaces ? change->peer->node_id : change->server->node_id,
                            replaces ? " by " : "", replaces ? change->server->node_id : "");
                        cr_expect_eq(change->peer == NULL, change->kind == MEMBERSHIP_ADD);
                }
                cr_expect_str_eq(plan, cases[i].plan, "%zu", i);
        }
}
