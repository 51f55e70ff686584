#include "control/cluster/server/bootstrap/hello_codec.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "control/base/msgpack/msgpack.h"
#include "control/wire/server_port/dial.h"

#define FIELD_COUNT 13u

static void put_founders(const struct hello *in, struct byte_buffer *out)
{
        msgpack_put_array(out, 2 * in->founder_count);
        for (unsigned i = 0; i < in->founder_count; i++) {
                msgpack_put_text(out, in->founders[i].node_id);
                msgpack_put_text(out, in->founders[i].address);
        }
}

void hello_encode(const struct hello *in, struct byte_buffer *out)
{
        const struct server_info *own = &in->own;

        msgpack_put_array(out, FIELD_COUNT);
        msgpack_put_text(out, own->name);
        msgpack_put_text(out, own->node_id);
        msgpack_put_text(out, own->address);
        msgpack_put_text(out, own->datacenter);
        msgpack_put_text(out, own->version);
        msgpack_put_uint(out, own->expect);
        msgpack_put_bool(out, own->bootstrap);
        msgpack_put_bool(out, own->empty);
        msgpack_put_bool(out, own->leader);
        msgpack_put_uint(out, own->serf_port);
        msgpack_put_uint(out, own->cluster_id);
        msgpack_put_uint(out, own->candidates);
        put_founders(in, out);
}

static int get_text(struct msgpack_reader *r, char *out, size_t size)
{
        const char *text;
        size_t len;

        if (msgpack_get_text(r, &text, &len) < 0 || len >= size)
                return -EBADMSG;
        memcpy(out, text, len);
        out[len] = '\0';
        return 0;
}

// Addresses are compared as texts: each is brought into the one spelling.
static int get_address(struct msgpack_reader *r, char out[SERVER_ADDRESS_MAX])
{
        char text[SERVER_ADDRESS_MAX], ip[INET6_ADDRSTRLEN];
        struct sockaddr_storage address;

        if (get_text(r, text, sizeof(text)) < 0 || dial_address_parse(text, &address) < 0 ||
            uv_ip_name((const struct sockaddr *)&address, ip, sizeof(ip)) < 0)
                return -EBADMSG;
        snprintf(out, SERVER_ADDRESS_MAX, address.ss_family == AF_INET6 ? "[%s]:%u" : "%s:%u", ip,
                 ntohs(((const struct sockaddr_in *)&address)->sin_port));
        return 0;
}

static int get_node_id(struct msgpack_reader *r, char out[37])
{
        if (get_text(r, out, 37) < 0 || strlen(out) != 36)
                return -EBADMSG;
        for (unsigned i = 0; i < 36; i++) {
                bool dash = i == 8 || i == 13 || i == 18 || i == 23;

                if (dash ? out[i] != '-' : strchr("0123456789abcdef", out[i]) == NULL)
                        return -EBADMSG;
        }
        return 0;
}

static int get_own(struct msgpack_reader *r, struct server_info *own)
{
        uint64_t expect, serf_port;

        if (get_text(r, own->name, sizeof(own->name)) < 0 || own->name[0] == '\0' ||
            get_node_id(r, own->node_id) < 0 || get_address(r, own->address) < 0 ||
            get_text(r, own->datacenter, sizeof(own->datacenter)) < 0 ||
            get_text(r, own->version, sizeof(own->version)) < 0 ||
            msgpack_get_uint(r, &expect) < 0 || expect > UINT32_MAX ||
            msgpack_get_bool(r, &own->bootstrap) < 0 || msgpack_get_bool(r, &own->empty) < 0 ||
            msgpack_get_bool(r, &own->leader) < 0 || msgpack_get_uint(r, &serf_port) < 0 ||
            serf_port > UINT16_MAX || msgpack_get_uint(r, &own->cluster_id) < 0 ||
            msgpack_get_uint(r, &own->candidates) < 0)
                return -EBADMSG;
        own->expect = (uint32_t)expect;
        own->serf_port = (uint16_t)serf_port;
        return 0;
}

static int get_founders(struct msgpack_reader *r, struct hello *out)
{
        uint32_t count;

        if (msgpack_get_array(r, &count) < 0 || count > 2 * FOUNDER_MAX || count % 2 != 0)
                return -EBADMSG;
        for (; out->founder_count < count / 2; out->founder_count++) {
                struct founder *founder = &out->founders[out->founder_count];

                if (get_node_id(r, founder->node_id) < 0 || get_address(r, founder->address) < 0)
                        return -EBADMSG;
        }
        return 0;
}

int hello_decode(const uint8_t *bytes, size_t len, struct hello *out)
{
        struct msgpack_reader r = {bytes, bytes + len};
        uint32_t fields;

        memset(out, 0, sizeof(*out));
        if (len > HELLO_BYTES_MAX || msgpack_get_array(&r, &fields) < 0 || fields != FIELD_COUNT ||
            get_own(&r, &out->own) < 0 || get_founders(&r, out) < 0 || !msgpack_at_end(&r))
                return -EBADMSG;
        return 0;
}
