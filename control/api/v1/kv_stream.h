#ifndef LICTOR_API_V1_KV_STREAM_H
#define LICTOR_API_V1_KV_STREAM_H

struct http_request;
struct kv_record;
struct store;

/**
 * Answer with the readable keys below a prefix as they are now, or with 404. Holds references to
 * the entries and writes their JSON as the client takes it, so the answer needs little memory of
 * its own.
 */
void kv_stream_reply(struct http_request *request, const struct store *store, const char *prefix);

/** Answer with a key's value as it is. */
void api_reply_raw_kv(struct http_request *request, const struct kv_record *row);

#endif
