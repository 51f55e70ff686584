#ifndef LICTOR_HTTP_CLIENT_NAMED_URL_H
#define LICTOR_HTTP_CLIENT_NAMED_URL_H

#include <curl/curl.h>

// A URL as it is sent, with the name that the server's certificate has, and the address to connect
// to.
struct named_url {
        char *given; // without the name
        char *url;
        struct curl_slist *connect_to; // for CURLOPT_CONNECT_TO; NULL when not needed
        char *host;                    // HOST:PORT of the URL as given; NULL when not needed
};

/**
 * Put a TLS server name into a URL.
 * @server_name  "" keeps the URL, which is also kept when it is invalid.
 * returns  0 or -ENOMEM. @out is to be freed by named_url_fini() in any case.
 */
int named_url_init(struct named_url *out, const char *url, const char *server_name);
void named_url_fini(struct named_url *url);

#endif
