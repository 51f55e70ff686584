/* curl.h would define these functions as macros that check types. */
#define CURL_DISABLE_TYPECHECK

#include <curl/curl.h>
#include <stdarg.h>

#include "control/base/dlopen/dlopen.h"
#include "curl_prototypes.h"

#undef curl_easy_setopt
#undef curl_easy_getinfo
#undef curl_multi_setopt

DLOPEN_LIBRARY(lib, dlopen_curl_error, DLOPEN_CURL, DLOPEN_CURL_PACKAGE)

DLOPEN(lib, curl_global_init, CURLE_FAILED_INIT)
DLOPEN_VOID(lib, curl_global_cleanup)
DLOPEN_VOID(lib, curl_free)

DLOPEN(lib, curl_easy_init, NULL)
DLOPEN_VOID(lib, curl_easy_cleanup)
DLOPEN_VOID(lib, curl_easy_reset)
DLOPEN(lib, curl_easy_perform, CURLE_FAILED_INIT)
DLOPEN(lib, curl_easy_header, CURLHE_MISSING)
DLOPEN(lib, curl_easy_strerror, "the library is not installed")

DLOPEN(lib, curl_multi_init, NULL)
DLOPEN(lib, curl_multi_cleanup, CURLM_INTERNAL_ERROR)
DLOPEN(lib, curl_multi_add_handle, CURLM_INTERNAL_ERROR)
DLOPEN(lib, curl_multi_remove_handle, CURLM_INTERNAL_ERROR)
DLOPEN(lib, curl_multi_assign, CURLM_INTERNAL_ERROR)
DLOPEN(lib, curl_multi_perform, CURLM_INTERNAL_ERROR)
DLOPEN(lib, curl_multi_poll, CURLM_INTERNAL_ERROR)
DLOPEN(lib, curl_multi_socket_action, CURLM_INTERNAL_ERROR)
DLOPEN(lib, curl_multi_info_read, NULL)

DLOPEN(lib, curl_slist_append, NULL)
DLOPEN_VOID(lib, curl_slist_free_all)

DLOPEN(lib, curl_url, NULL)
DLOPEN_VOID(lib, curl_url_cleanup)
DLOPEN(lib, curl_url_get, CURLUE_OUT_OF_MEMORY)
DLOPEN(lib, curl_url_set, CURLUE_OUT_OF_MEMORY)

// The class of an option's number, in steps of 10000, tells the type of its value.
CURLcode curl_easy_setopt(CURL *easy, CURLoption option, ...)
{
        static void *found;
        typeof(curl_easy_setopt) *set = dlopen_find_once(&lib, "curl_easy_setopt", &found);
        CURLcode ret = CURLE_FAILED_INIT;
        va_list value;

        va_start(value, option);
        if (set != NULL && (int)option < CURLOPTTYPE_OBJECTPOINT)
                ret = set(easy, option, va_arg(value, long));
        else if (set != NULL && (int)option >= CURLOPTTYPE_OFF_T && (int)option < CURLOPTTYPE_BLOB)
                ret = set(easy, option, va_arg(value, curl_off_t));
        else if (set != NULL)
                ret = set(easy, option, va_arg(value, void *));
        va_end(value);
        return ret;
}

CURLMcode curl_multi_setopt(CURLM *multi, CURLMoption option, ...)
{
        static void *found;
        typeof(curl_multi_setopt) *set = dlopen_find_once(&lib, "curl_multi_setopt", &found);
        CURLMcode ret = CURLM_INTERNAL_ERROR;
        va_list value;

        va_start(value, option);
        if (set != NULL && (int)option < CURLOPTTYPE_OBJECTPOINT)
                ret = set(multi, option, va_arg(value, long));
        else if (set != NULL && (int)option >= CURLOPTTYPE_OFF_T)
                ret = set(multi, option, va_arg(value, curl_off_t));
        else if (set != NULL)
                ret = set(multi, option, va_arg(value, void *));
        va_end(value);
        return ret;
}

// The value is a pointer for every kind of information.
CURLcode curl_easy_getinfo(CURL *easy, CURLINFO info, ...)
{
        static void *found;
        typeof(curl_easy_getinfo) *get = dlopen_find_once(&lib, "curl_easy_getinfo", &found);
        CURLcode ret = CURLE_FAILED_INIT;
        va_list to;

        va_start(to, info);
        if (get != NULL)
                ret = get(easy, info, va_arg(to, void *));
        va_end(to);
        return ret;
}
