#ifndef LICTOR_API_V1_QUERIES_H
#define LICTOR_API_V1_QUERIES_H

// Prepared queries: what query.c and query_execute.c share.

#include <jansson.h>

struct api;
struct http_request;
struct json_writer;
struct query_record;

// Write a query's definition, to which the record's indexes are added.
void api_write_query(struct json_writer *w, json_t *definition, const struct query_record *record);
// Carry out the query that an ID or a name means, or show it with its template filled in.
void api_query_execute(struct api *api, struct http_request *request, const char *name);
void api_query_explain(struct api *api, struct http_request *request, const char *name);

#endif
