#include "control/dns/mnemonic.h"

#include "dataplane/capture/dissect.h"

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
        return dissect_drop_name(verdict);
}
