#ifndef CONTROL_CLUSTER_SUBSCRIBE_SETTINGS_CODEC_H
#define CONTROL_CLUSTER_SUBSCRIBE_SETTINGS_CODEC_H

/**
 * Encode JSON of the catalog as protobuf: a proxy's settings, and a check's definition. Names that
 * the messages do not know are left out. Pure.
 */

#include "control/base/bytes/byte_buffer.h"

/** Append the fields of a pbservice.ConnectProxyConfig. @json  may be "". */
void settings_put_proxy(struct byte_buffer *b, const char *json);

/** Likewise, of a pbservice.ServiceConnect. */
void settings_put_connect(struct byte_buffer *b, const char *json);

/** Likewise, of a pbservice.HealthCheckDefinition. */
void settings_put_definition(struct byte_buffer *b, const char *json);

#endif
