#ifndef LICTOR_API_V1_KV_STREAM_H
#define LICTOR_API_V1_KV_STREAM_H

#include <stdbool.h>
#include <stddef.h>

struct http_request;
struct kv_record;

/**
 * Answer with many entries as they are now. Holds references to them and writes their JSON as the
 * client takes it, so the answer needs little memory of its own.
 * returns  false, without an answer, when they are few enough to be written at once.
 */
bool kv_stream_reply(struct http_request *request, const void *const rows[], size_t count);

/** Answer with a key's value as it is. */
void api_reply_raw_kv(struct http_request *request, const struct kv_record *row);

#endif
