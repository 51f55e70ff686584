#ifndef LICTOR_CONSUL_CODEC_AUTO_CONFIG_H
#define LICTOR_CONSUL_CODEC_AUTO_CONFIG_H

/**
 * The Protocol Buffers messages of AutoConfig.InitialConfiguration, to and from JSON. Pure.
 *
 * A request has Datacenter, Node, Segment, Partition, JWT and CSR. An answer has the members of
 * AutoEncrypt.Sign's (IssuedCert, ConnectCARoots, ManualCARoots; times in Unix seconds) and
 * Settings, whose keys are dotted paths of the configuration.
 */

#include <jansson.h>

#include "control/base/msgpack/pack.h"

/** Append a message. */
void auto_config_request_put(struct byte_buffer *b, const json_t *request);
void auto_config_answer_put(struct byte_buffer *b, const json_t *answer);

/** Read a message; what is damaged or not UTF-8 is absent. returns  a new reference. */
json_t *auto_config_request_get(struct pack_slice bytes);
json_t *auto_config_answer_get(struct pack_slice bytes);

#endif
