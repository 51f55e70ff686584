#include "control/wire/http_client/system_ca.h"

#include <errno.h>
#include <gnutls/x509.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "control/wire/http_client/client_cert.h"

#define SYSTEM_FOLDERS "/etc/ssl/certs"

struct system_ca_wait {
        struct system_ca_wait *next, **link;
        system_ca_ready_fn ready;
        void *arg;
};

struct system_ca {
        uv_loop_t *loop;
        uv_work_t work; // looks at the files, and reads them when they have changed
        const char *file,
            *folders;  // the file is NULL for the system's; folders are parted by colons
        uint64_t seen; // of the files' state when they were read
        struct trust_store *store, *read;
        struct system_ca_wait *waiting;
        bool is_reading, is_closing;
        const struct tls_context *agent_tls; // NULL: not used
        struct client_cert identity;         // does not change while is_reading
        bool is_renewed;                     // the store is older than the identity
};

// Cuts the next path off a list. returns  false at its end.
static bool next_folder(const char **list, char out[PATH_MAX])
{
        size_t len = strcspn(*list, ":");

        if (**list == '\0')
                return false;
        snprintf(out, PATH_MAX, "%.*s", (int)len, *list);
        *list += len + ((*list)[len] == ':');
        return true;
}

static uint64_t fold_state(uint64_t seen, const char *path)
{
        struct stat file;

        if (stat(path, &file) < 0)
                return seen * 31;
        seen = seen * 31 + file.st_ino;
        seen = seen * 31 + (uint64_t)file.st_size;
        seen = seen * 31 + (uint64_t)file.st_mtim.tv_sec;
        return seen * 31 + (uint64_t)file.st_mtim.tv_nsec;
}

static uint64_t look(const struct system_ca *trust)
{
        const char *folders = trust->folders;
        uint64_t seen = trust->file != NULL ? fold_state(1, trust->file) : 1;
        char folder[PATH_MAX];

        while (next_folder(&folders, folder))
                seen = fold_state(seen, folder);
        return seen;
}

static void add_files(const struct system_ca *trust, const struct trust_store *store)
{
        const char *folders = trust->folders;
        char folder[PATH_MAX];

        if (trust->file != NULL)
                gnutls_certificate_set_x509_trust_file(store->credentials, trust->file,
                                                       GNUTLS_X509_FMT_PEM);
        else
                gnutls_certificate_set_x509_system_trust(store->credentials);
        while (next_folder(&folders, folder))
                gnutls_certificate_set_x509_trust_dir(store->credentials, folder,
                                                      GNUTLS_X509_FMT_PEM);
}

static void fill(const struct system_ca *trust, const struct trust_store *store)
{
        char *authorities = trust->identity.authorities, *pair = trust->identity.pair;
        gnutls_datum_t text;

        if (authorities != NULL) {
                text =
                    (gnutls_datum_t){(unsigned char *)authorities, (unsigned)strlen(authorities)};
                gnutls_certificate_set_x509_trust_mem(store->credentials, &text,
                                                      GNUTLS_X509_FMT_PEM);
        } else {
                add_files(trust, store);
        }
        if (pair != NULL) {
                text = (gnutls_datum_t){(unsigned char *)pair, (unsigned)strlen(pair)};
                gnutls_certificate_set_x509_key_mem(store->credentials, &text, &text,
                                                    GNUTLS_X509_FMT_PEM);
        }
}

static void renew_identity(struct system_ca *trust)
{
        if (trust->agent_tls != NULL && !trust->is_reading &&
            client_cert_renew(&trust->identity, trust->agent_tls))
                trust->is_renewed = true;
}

void system_ca_use_agent(struct system_ca *trust, const struct tls_context *tls)
{
        trust->agent_tls = tls;
}

const char *system_ca_certificate_path(struct system_ca *trust)
{
        renew_identity(trust);
        return trust->identity.pair != NULL ? trust->identity.path : NULL;
}

static void free_trust(struct system_ca *take_trust)
{
        client_cert_fini(&take_trust->identity);
        free(take_trust);
}

static struct trust_store *create_store(void)
{
        struct trust_store *store = calloc(1, sizeof(*store));

        if (store == NULL || gnutls_certificate_allocate_credentials(&store->credentials) < 0) {
                free(store);
                return NULL;
        }
        store->holders = 1;
        return store;
}

// In a thread of libuv's pool. What cannot be read is missing, so that certificates are refused.
static void read_files(uv_work_t *work)
{
        struct system_ca *trust = work->data;
        const uint64_t seen = look(trust);
        struct trust_store *store;

        if (trust->store != NULL && seen == trust->seen && !trust->is_renewed)
                return;
        store = create_store();
        if (store == NULL)
                return;
        fill(trust, store);
        trust->is_renewed = false;
        trust->read = store;
        trust->seen = seen;
}

static void tell_all(struct system_ca *trust)
{
        while (trust->waiting != NULL && !trust->is_reading) {
                struct system_ca_wait *wait = trust->waiting;

                trust->waiting = wait->next;
                if (trust->waiting != NULL)
                        trust->waiting->link = &trust->waiting;
                if (trust->store != NULL)
                        trust->store->holders++;
                wait->ready(wait->arg, trust->store);
                free(wait);
        }
}

static void on_read(uv_work_t *work, int status)
{
        struct system_ca *trust = work->data;

        (void)status;
        trust->is_reading = false;
        if (trust->is_closing) {
                trust_store_release(trust->read);
                free_trust(trust);
                return;
        }
        // Without memory for new ones the old ones hold.
        if (trust->read != NULL) {
                trust_store_release(trust->store);
                trust->store = trust->read;
                trust->read = NULL;
        }
        tell_all(trust);
}

struct system_ca_wait *system_ca_await(struct system_ca *trust, system_ca_ready_fn ready, void *arg)
{
        struct system_ca_wait *wait = malloc(sizeof(*wait));

        if (wait == NULL)
                return NULL;
        *wait = (struct system_ca_wait){
            .next = trust->waiting, .link = &trust->waiting, .ready = ready, .arg = arg};
        if (wait->next != NULL)
                wait->next->link = &wait->next;
        trust->waiting = wait;
        renew_identity(trust);
        if (!trust->is_reading)
                uv_queue_work(trust->loop, &trust->work, read_files, on_read);
        trust->is_reading = true;
        return wait;
}

void system_ca_cancel(struct system_ca_wait *take_wait)
{
        if (take_wait == NULL)
                return;
        *take_wait->link = take_wait->next;
        if (take_wait->next != NULL)
                take_wait->next->link = take_wait->link;
        free(take_wait);
}

struct trust_store *trust_store_of_pem(const char *pem)
{
        const gnutls_datum_t data = {(unsigned char *)pem, (unsigned)strlen(pem)};
        struct trust_store *store = create_store();

        if (store == NULL)
                return NULL;
        // If none can be read, no server is trusted.
        (void)gnutls_certificate_set_x509_trust_mem(store->credentials, &data, GNUTLS_X509_FMT_PEM);
        return store;
}

struct trust_store *trust_store_of_folder(const char *folder, const char *file)
{
        struct trust_store *store = create_store();

        if (store == NULL)
                return NULL;
        if (file != NULL)
                gnutls_certificate_set_x509_trust_file(store->credentials, file,
                                                       GNUTLS_X509_FMT_PEM);
        gnutls_certificate_set_x509_trust_dir(store->credentials, folder, GNUTLS_X509_FMT_PEM);
        return store;
}

static bool write_authorities(const struct trust_store *store)
{
        gnutls_x509_trust_list_iter_t position = NULL;
        gnutls_x509_trust_list_t list;
        gnutls_x509_crt_t authority;
        bool is_whole = true;

        gnutls_certificate_get_trust_list(store->credentials, &list);
        while (is_whole && gnutls_x509_trust_list_iter_get_ca(list, &position, &authority) == 0) {
                gnutls_datum_t pem = {0};

                is_whole = gnutls_x509_crt_export2(authority, GNUTLS_X509_FMT_PEM, &pem) == 0 &&
                           write(store->fd, pem.data, pem.size) == (ssize_t)pem.size;
                gnutls_free(pem.data);
                gnutls_x509_crt_deinit(authority);
        }
        gnutls_x509_trust_list_iter_deinit(position);
        return is_whole;
}

// libcurl keeps parsed authorities and verified connections by the file's path, and descriptors are
// used again. So the path also spells the inode's number in binary, by "./" and "/".
static void set_path(struct trust_store *store, uint32_t inode)
{
        char *end = stpcpy(store->path, "/proc/self/fd/");

        for (; inode != 0; inode >>= 1)
                end = stpcpy(end, inode & 1 ? "./" : "/");
        snprintf(end, sizeof(store->path) - (size_t)(end - store->path), "%d", store->fd);
}

const char *trust_store_path(struct trust_store *store)
{
        struct stat file;

        if (store->path[0] != '\0')
                return store->path;
        store->fd = memfd_create("lictor-authorities", MFD_CLOEXEC);
        if (store->fd < 0)
                return NULL;
        if (!write_authorities(store) || fstat(store->fd, &file) < 0) {
                close(store->fd);
                return NULL;
        }
        set_path(store, (uint32_t)file.st_ino);
        return store->path;
}

void trust_store_release(struct trust_store *take_store)
{
        if (take_store == NULL || --take_store->holders > 0)
                return;
        if (take_store->path[0] != '\0')
                close(take_store->fd);
        gnutls_certificate_free_credentials(take_store->credentials);
        free(take_store);
}

int system_ca_create(uv_loop_t *loop, struct system_ca **out)
{
        struct system_ca *trust = calloc(1, sizeof(*trust));

        if (trust == NULL)
                return -ENOMEM;
        trust->loop = loop;
        trust->work.data = trust;
        trust->file = getenv("SSL_CERT_FILE");
        trust->folders = getenv("SSL_CERT_DIR");
        if (trust->folders == NULL || *trust->folders == '\0')
                trust->folders = SYSTEM_FOLDERS;
        *out = trust;
        return 0;
}

void system_ca_destroy(struct system_ca *take_trust)
{
        trust_store_release(take_trust->store);
        take_trust->is_closing = true;
        if (!take_trust->is_reading)
                free_trust(take_trust);
}

void trust_store_explain(unsigned status, const char *host, char *out, size_t size)
{
        gnutls_datum_t text;

        if (status & GNUTLS_CERT_SIGNER_NOT_FOUND) {
                snprintf(out, size, "certificate signed by unknown authority");
        } else if (status & GNUTLS_CERT_UNEXPECTED_OWNER) {
                snprintf(out, size, "certificate is not valid for %.200s", host);
        } else if (gnutls_certificate_verification_status_print(status, GNUTLS_CRT_X509, &text,
                                                                0) == 0) {
                snprintf(out, size, "%.*s", (int)text.size, (const char *)text.data);
                gnutls_free(text.data);
        } else {
                snprintf(out, size, "certificate refused");
        }
}

int trust_store_verify(struct trust_store *store, gnutls_session_t session, const char *host,
                       char *error, size_t size)
{
        void *own = NULL;
        unsigned status = 0;
        int ret;

        (void)gnutls_credentials_get(session, GNUTLS_CRD_CERTIFICATE, &own);
        ret = gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, store->credentials);
        if (ret == 0)
                ret = gnutls_certificate_verify_peers3(session, host, &status);
        (void)gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, own);
        if (ret == 0 && status == 0)
                return 0;
        if (ret < 0)
                snprintf(error, size, "%s", gnutls_strerror(ret));
        else
                trust_store_explain(status, host, error, size);
        return -EACCES;
}
