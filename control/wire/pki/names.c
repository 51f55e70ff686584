#include <arpa/inet.h>

#include "control/wire/pki/pki_internal.h"
#include "lictor/bytes.h"

static const struct {
        const char *list;
        unsigned type;
} kinds[] = {
    {"DNSNames", GNUTLS_SAN_DNSNAME},
    {"IPAddresses", GNUTLS_SAN_IPADDRESS},
    {"URIs", GNUTLS_SAN_URI},
    {"Emails", GNUTLS_SAN_RFC822NAME},
};

static int add_name(gnutls_subject_alt_names_t all, unsigned type, const char *text)
{
        gnutls_datum_t name = pki_datum(text);
        uint8_t address[16];

        if (type == GNUTLS_SAN_IPADDRESS) {
                bool is_v6 = strchr(text, ':') != NULL;

                if (inet_pton(is_v6 ? AF_INET6 : AF_INET, text, address) != 1)
                        return GNUTLS_E_INVALID_REQUEST;
                name = (gnutls_datum_t){address, is_v6 ? 16 : 4};
        }
        return gnutls_subject_alt_names_set(all, type, &name, NULL);
}

int pki_names_encode(const json_t *names, gnutls_datum_t *out)
{
        gnutls_subject_alt_names_t all;
        int ret = gnutls_subject_alt_names_init(&all);

        if (ret < 0)
                return ret;
        for (size_t k = 0; k < ARRAY_LEN(kinds); k++) {
                const json_t *list = json_object_get(names, kinds[k].list);

                for (size_t i = 0; ret >= 0 && i < json_array_size(list); i++)
                        ret = add_name(all, kinds[k].type,
                                       json_string_value(json_array_get(list, i)));
        }
        if (ret >= 0)
                ret = gnutls_x509_ext_export_subject_alt_names(all, out);
        gnutls_subject_alt_names_deinit(all);
        return ret;
}

// Only visible ASCII is taken: a NUL, or a letter that IDNA maps to another, would let a name pass
// its checks as a different one.
static json_t *name_text(unsigned type, const gnutls_datum_t *name)
{
        char text[INET6_ADDRSTRLEN];

        if (type == GNUTLS_SAN_IPADDRESS) {
                if (name->size != 4 && name->size != 16)
                        return NULL;
                return json_string(inet_ntop(name->size == 4 ? AF_INET : AF_INET6, name->data, text,
                                             sizeof(text)));
        }
        for (unsigned i = 0; i < name->size; i++) {
                if (name->data[i] <= ' ' || name->data[i] > '~')
                        return NULL;
        }
        return json_stringn((const char *)name->data, name->size);
}

static json_t *names_of_type(gnutls_subject_alt_names_t all, unsigned wanted)
{
        json_t *list = json_array();
        gnutls_datum_t name;
        unsigned type;

        for (unsigned i = 0; gnutls_subject_alt_names_get(all, i, &type, &name, NULL) >= 0; i++) {
                if (i == PKI_NAMES_MAX ||
                    (type == wanted && json_array_append_new(list, name_text(type, &name)) < 0)) {
                        json_decref(list);
                        return NULL;
                }
        }
        return list;
}

json_t *pki_names_decode(const gnutls_datum_t *extension)
{
        gnutls_subject_alt_names_t all;
        json_t *names;
        int ret = gnutls_subject_alt_names_init(&all);

        if (ret < 0)
                return NULL;
        names = json_object();
        if (extension->size > 0)
                ret = gnutls_x509_ext_import_subject_alt_names(extension, all, 0);
        for (size_t k = 0; ret >= 0 && k < ARRAY_LEN(kinds); k++)
                ret = json_object_set_new(names, kinds[k].list, names_of_type(all, kinds[k].type));
        gnutls_subject_alt_names_deinit(all);
        if (ret >= 0)
                return names;
        json_decref(names);
        return NULL;
}
