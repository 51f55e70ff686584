#include "control/dns/mnemonic.h"

const char *dns_rcode_name(unsigned rcode)
{
        static const char *const rcodes[16] = {
            "noerror",  "formerr", "servfail", "nxdomain", "notimp",  "refused",
            "yxdomain", "yxrrset", "nxrrset",  "notauth",  "notzone", "11",
            "12",       "13",      "14",       "15",
        };

        return rcodes[rcode & 15];
}

const char *dns_verdict_name(enum dns_verdict verdict)
{
        static const char *const reasons[DNS_VERDICT_COUNT] = {
            [DNS_DROP_SHORT] = "short",
            [DNS_DROP_NOT_QUERY] = "not_a_query",
            [DNS_DROP_NO_ROOM] = "no_room",
            [DNS_DROP_DENIED] = "denied",
            [DNS_DROP_CLIENT_RATE] = "client_rate",
            [DNS_DROP_RESPONSE_RATE] = "response_rate",
        };

        return reasons[verdict];
}
