#include "control/wire/tls/context.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/wire/tls/tls_internal.h"

#define NAME_SIZE 512

struct automatic {
        char *certificate, *key, *authorities, *mesh_authorities;
        bool verify_server_hostname;
};

struct tls_context {
        struct tls_handshaker *handshaker;
        struct tls_files *files;
        struct automatic automatic;
        struct tls_credentials *credentials[TLS_LISTENER_COUNT]; /* of both together */
        /* Connections of the server port that stricter settings would not have allowed. */
        struct tls_stream_set plain_outgoing, unnamed_outgoing, unverified, unnamed;
        struct tls_stream_set unverified_grpc; /* likewise, of ports.grpc_tls */
        char domain[NAME_SIZE / 2];
        char server_name[NAME_SIZE]; /* in this datacenter */
};

static void name_server(const char *domain, const char *datacenter, char out[NAME_SIZE])
{
        snprintf(out, NAME_SIZE, "server.%.128s.%.255s", datacenter, domain);
}

static const char *or_empty(const char *text)
{
        return text != NULL ? text : "";
}

static int combine(const struct tls_files *files, const struct automatic *automatic,
                   enum tls_listener listener, struct tls_credentials **out, char *error,
                   size_t error_size)
{
        struct tls_material material = tls_files_material(files, listener);
        struct tls_credentials *of_files = files->listeners[listener].credentials;
        char *authorities;
        int ret;

        if (!tls_is_set(automatic->certificate) && !tls_is_set(automatic->authorities) &&
            !tls_is_set(automatic->mesh_authorities)) {
                *out = of_files != NULL ? tls_credentials_hold(of_files) : NULL;
                return 0;
        }
        if (tls_is_set(automatic->certificate) &&
            (material.certificate == NULL || listener == TLS_RPC)) {
                material.certificate = automatic->certificate;
                material.key = automatic->key;
        }
        if (asprintf(&authorities, "%s%s", or_empty(material.authorities),
                     or_empty(automatic->authorities)) < 0) {
                snprintf(error, error_size, "tls: out of memory");
                return -ENOMEM;
        }
        material.authorities = authorities;
        material.mesh_authorities = automatic->mesh_authorities;
        ret = tls_credentials_create(&material, out, error, error_size);
        free(authorities);
        return ret;
}

// Replaces the credentials of all listeners, or of none.
static int renew(struct tls_context *context, const struct tls_files *files,
                 const struct automatic *automatic, char *error, size_t error_size)
{
        struct tls_credentials *made[TLS_LISTENER_COUNT] = {NULL};
        int ret = 0;

        for (unsigned i = 0; ret == 0 && i < TLS_LISTENER_COUNT; i++)
                ret = combine(files, automatic, i, &made[i], error, error_size);
        for (unsigned i = 0; i < TLS_LISTENER_COUNT; i++) {
                tls_credentials_release(ret == 0 ? context->credentials[i] : made[i]);
                if (ret == 0)
                        context->credentials[i] = made[i];
        }
        return ret;
}

int tls_context_reload(struct tls_context *context, struct tls_files *take_files, char *error,
                       size_t error_size)
{
        const struct config_tls_listener *rpc = &take_files->settings.listeners[TLS_RPC];
        int ret = renew(context, take_files, &context->automatic, error, error_size);

        if (ret < 0) {
                tls_files_free(take_files);
                return ret;
        }
        tls_files_free(context->files);
        context->files = take_files;
        if (rpc->verify_outgoing)
                tls_stream_set_clear(&context->plain_outgoing, true);
        if (take_files->settings.verify_server_hostname)
                tls_stream_set_clear(&context->unnamed_outgoing, true);
        if (rpc->verify_incoming)
                tls_stream_set_clear(&context->unverified, true);
        if (rpc->verify_incoming && take_files->settings.verify_server_hostname)
                tls_stream_set_clear(&context->unnamed, true);
        if (take_files->settings.listeners[TLS_GRPC].verify_incoming)
                tls_stream_set_clear(&context->unverified_grpc, true);
        return 0;
}

static void free_automatic(struct automatic *automatic)
{
        free(automatic->certificate);
        tls_secret_free(automatic->key);
        free(automatic->authorities);
        free(automatic->mesh_authorities);
}

int tls_context_set_automatic(struct tls_context *context, const struct tls_automatic *automatic,
                              char *error, size_t error_size)
{
        struct automatic copy = {.certificate = strdup(or_empty(automatic->certificate)),
                                 .key = strdup(or_empty(automatic->key)),
                                 .authorities = strdup(or_empty(automatic->authorities)),
                                 .mesh_authorities = strdup(or_empty(automatic->mesh_authorities)),
                                 .verify_server_hostname = automatic->verify_server_hostname};
        int ret = -ENOMEM;

        if (copy.certificate == NULL || copy.key == NULL || copy.authorities == NULL ||
            copy.mesh_authorities == NULL)
                snprintf(error, error_size, "tls: out of memory");
        else
                ret = renew(context, context->files, &copy, error, error_size);
        free_automatic(ret == 0 ? &context->automatic : &copy);
        if (ret == 0)
                context->automatic = copy;
        return ret;
}

struct tls_context *tls_context_create(uv_loop_t *loop, struct tls_files *take_files,
                                       const char *datacenter, const char *domain)
{
        struct tls_context *context = calloc(1, sizeof(*context));
        int len = (int)strlen(domain);
        char error[TLS_ERROR_MAX];

        if (context == NULL) {
                tls_files_free(take_files);
                return NULL;
        }
        if (len > 0 && domain[len - 1] == '.')
                len--;
        snprintf(context->domain, sizeof(context->domain), "%.*s", len, domain);
        name_server(context->domain, datacenter, context->server_name);
        if (tls_context_reload(context, take_files, error, sizeof(error)) == 0)
                context->handshaker = tls_handshaker_create(loop, 0);
        if (context->handshaker != NULL)
                return context;
        tls_context_close(context);
        return NULL;
}

void tls_context_close(struct tls_context *take_context)
{
        if (take_context == NULL)
                return;
        tls_stream_set_clear(&take_context->plain_outgoing, false);
        tls_stream_set_clear(&take_context->unnamed_outgoing, false);
        tls_stream_set_clear(&take_context->unverified, false);
        tls_stream_set_clear(&take_context->unnamed, false);
        tls_stream_set_clear(&take_context->unverified_grpc, false);
        tls_handshaker_close(take_context->handshaker);
        for (unsigned i = 0; i < TLS_LISTENER_COUNT; i++)
                tls_credentials_release(take_context->credentials[i]);
        free_automatic(&take_context->automatic);
        tls_files_free(take_context->files);
        free(take_context);
}

const struct tls_files *tls_context_files(const struct tls_context *context)
{
        return context->files;
}

// returns  NULL when all are empty.
static char *join(const char *a, const char *b, const char *c)
{
        char *text;

        if (!tls_is_set(a) && !tls_is_set(b) && !tls_is_set(c))
                return NULL;
        return asprintf(&text, "%s\n%s\n%s", or_empty(a), or_empty(b), or_empty(c)) < 0 ? NULL
                                                                                        : text;
}

void tls_context_export(const struct tls_context *context, char **authorities, char **pair)
{
        const struct tls_listener_files *files = &context->files->listeners[TLS_RPC];
        const struct automatic *automatic = &context->automatic;

        *authorities =
            join(files->authorities, automatic->authorities, automatic->mesh_authorities);
        *pair = tls_is_set(automatic->certificate)
                    ? join(automatic->certificate, automatic->key, NULL)
                    : join(files->certificate, files->key, NULL);
}

struct tls_handshaker *tls_context_handshaker(const struct tls_context *context)
{
        return context->handshaker;
}

bool tls_context_terms(const struct tls_context *context, enum tls_listener listener,
                       struct tls_terms *out)
{
        static const char *const protocols[] = {[TLS_HTTPS] = "http/1.1", [TLS_GRPC] = "h2"};
        const struct config_tls *settings = &context->files->settings;

        *out = (struct tls_terms){.credentials = context->credentials[listener],
                                  .verifies = settings->listeners[listener].verify_incoming,
                                  .server_name = listener == TLS_RPC ? context->server_name : NULL,
                                  .protocol = protocols[listener]};
        return context->files->listeners[listener].certificate != NULL ||
               (tls_is_set(context->automatic.certificate) &&
                (listener != TLS_GRPC || settings->grpc_uses_auto_cert));
}

int tls_context_connect(struct tls_context *context, uv_stream_t *stream, const char *datacenter,
                        uint8_t first_byte, tls_secured_fn done, void *arg)
{
        const uv_buf_t opening = uv_buf_init((char *)&first_byte, 1);
        struct tls_terms terms = {.is_client = true};
        const struct config_tls *settings;
        char name[NAME_SIZE];
        int ret;

        if (context == NULL)
                return 0;
        settings = &context->files->settings;
        if (!settings->listeners[TLS_RPC].verify_outgoing && !settings->is_automatic)
                return tls_stream_set_add(&context->plain_outgoing, stream);
        terms.credentials = context->credentials[TLS_RPC];
        // Only an agent that waits for its first certificate can be without authorities.
        terms.verifies = context->files->listeners[TLS_RPC].authorities != NULL ||
                         tls_is_set(context->automatic.authorities) ||
                         tls_is_set(context->automatic.mesh_authorities);
        name_server(context->domain, datacenter, name);
        if (settings->verify_server_hostname || context->automatic.verify_server_hostname)
                terms.server_name = datacenter[0] != '\0' ? name : context->server_name;
        ret = uv_try_write(stream, &opening, 1);
        if (ret >= 0 && terms.server_name == NULL)
                ret = tls_stream_set_add(&context->unnamed_outgoing, stream);
        if (ret >= 0)
                ret = tls_stream_secure(stream, context->handshaker, &terms, done, arg);
        return ret < 0 ? ret : 1;
}

const char *tls_context_admit(struct tls_context *context, uv_stream_t *stream,
                              bool is_servers_only)
{
        const struct tls_session *session = tls_stream_session(stream);
        struct tls_stream_set *tolerated;
        bool verifies;

        if (context == NULL)
                return NULL;
        verifies = context->files->settings.listeners[TLS_RPC].verify_incoming;
        if (session == NULL || !session->is_verified) {
                if (verifies)
                        return "came without TLS although verify_incoming is set";
                tolerated = &context->unverified;
        } else if (is_servers_only && !session->peer_is_server) {
                if (verifies && context->files->settings.verify_server_hostname)
                        return "has no certificate of a server of this datacenter";
                tolerated = &context->unnamed;
        } else {
                return NULL;
        }
        return tls_stream_set_add(tolerated, stream) == 0 ? NULL : "found no memory";
}

int tls_context_tolerate_grpc(struct tls_context *context, uv_stream_t *stream)
{
        return tls_stream_set_add(&context->unverified_grpc, stream);
}
