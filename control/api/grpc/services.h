#ifndef CONTROL_API_GRPC_SERVICES_H
#define CONTROL_API_GRPC_SERVICES_H

#include "control/api/grpc/grpc_api.h"
#include "control/wire/grpc/grpc_call.h"
#include "control/wire/grpc/protobuf.h"

// dns.c
grpc_serve_fn grpc_dns_query;

#endif
