#ifndef LICTOR_HTTP_CLIENT_REQUEST_URL_H
#define LICTOR_HTTP_CLIENT_REQUEST_URL_H

/**
 * Encode a URL as Go's HTTP client does before it asks for it: a path with other characters than a
 * path may have is decoded and encoded anew. A query is kept but for spaces, which Go sends and
 * most servers refuse. Control characters are left for the client to refuse. Pure. returns  memory
 * to be freed, or NULL without.
 */
char *request_url(const char *url);

#endif
