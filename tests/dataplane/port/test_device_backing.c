#include <criterion/criterion.h>

#include "dataplane/port/ethdev/device_backing.h"
#include "lictor/bytes.h"

static const struct {
        const char *device;
        enum backing_kind kind;
        const char *name;
        bool is_shared;
} cases[] = {
    {"0000:03:00.0", BACKING_NONE, "", false},
    {"net_null0,size=64", BACKING_NONE, "", false},
    {"net_tap0", BACKING_TAP, "", false},
    {"net_tap_lictor0,iface=lictor0", BACKING_TAP, "", false},
    {"net_tapestry0", BACKING_NONE, "", false},
    {"net_af_xdp0,iface=eth1", BACKING_INTERFACE, "eth1", false},
    {"net_af_packet0,iface=eth1,qpairs=2", BACKING_INTERFACE, "eth1", true},
    {"eth_af_packet0,iface=eth1", BACKING_INTERFACE, "eth1", true},
    {"net_pcap0,iface=eth1", BACKING_INTERFACE, "eth1", true},
    {"net_pcap0,rx_iface=eth1,tx_iface=eth1", BACKING_INTERFACE, "eth1", true},
    {"net_pcap0,rx_pcap=in,tx_pcap=out", BACKING_CAPTURE, "", false},
    {"net_vhost0,iface=/run/v,tso=0", BACKING_LISTENER, "/run/v", false},
    {"net_vhost0,iface=/run/v,client=1,tso=0", BACKING_NONE, "/run/v", false},
    {"net_virtio_user0,path=/run/v", BACKING_PEER, "/run/v", false},
    {"net_virtio_user0,server=0,path=/run/v", BACKING_PEER, "/run/v", false},
    {"net_virtio_user0,path=/run/v,server=1", BACKING_LISTENER, "/run/v", false},
    {"net_virtio_user0,path=/dev/vhost-net,iface=tap0", BACKING_NONE, "/dev/vhost-net", false},
    {"net_memif0,role=server,socket=/run/m,socket-abstract=no", BACKING_LISTENER, "/run/m", false},
    {"net_memif0,role=server,socket-abstract=no", BACKING_LISTENER, "/run/memif.sock", false},
    {"net_memif0,role=server,socket=/run/m", BACKING_NONE, "@", false},
    {"net_memif0,socket=/run/m,socket-abstract=no", BACKING_PEER, "/run/m", false},
    {"net_memif0,role=client", BACKING_PEER, "@", false},
};

Test(device_backing, devargs_tell_what_a_device_stands_on)
{
        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct device_backing b;

                device_backing_parse(cases[i].device, &b);
                cr_expect_eq(b.kind, cases[i].kind, "%s", cases[i].device);
                cr_expect_eq(b.is_shared, cases[i].is_shared, "%s", cases[i].device);
                cr_expect_str_eq(b.name, cases[i].name, "%s", cases[i].device);
        }
}

Test(device_backing, an_argument_is_found_by_its_whole_name_and_cut)
{
        char text[4] = "";

        cr_expect_not(device_argument("net_x0,queues=1", "queue", text, sizeof(text)));
        cr_expect_not(device_argument("queue=1", "queue", text, sizeof(text)));
        cr_expect(device_argument("net_x0,a=1,queue=12345,b=2", "queue", text, sizeof(text)));
        cr_expect_str_eq(text, "123");
        cr_expect(device_argument("net_x0,queue=", "queue", NULL, 0));
}
