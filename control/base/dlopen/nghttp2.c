#include <nghttp2/nghttp2.h>

#include "control/base/dlopen/dlopen.h"
#include "nghttp2_prototypes.h"

static struct dlopen_library lib = {DLOPEN_NGHTTP2, DLOPEN_NGHTTP2_PACKAGE, NULL, false};

DLOPEN(lib, nghttp2_session_callbacks_new, NGHTTP2_ERR_NOMEM)
DLOPEN_VOID(lib, nghttp2_session_callbacks_del)
DLOPEN_VOID(lib, nghttp2_session_callbacks_set_on_begin_headers_callback)
DLOPEN_VOID(lib, nghttp2_session_callbacks_set_on_header_callback)
DLOPEN_VOID(lib, nghttp2_session_callbacks_set_on_frame_recv_callback)
DLOPEN_VOID(lib, nghttp2_session_callbacks_set_on_data_chunk_recv_callback)
DLOPEN_VOID(lib, nghttp2_session_callbacks_set_on_stream_close_callback)

DLOPEN(lib, nghttp2_option_new, NGHTTP2_ERR_NOMEM)
DLOPEN_VOID(lib, nghttp2_option_del)
DLOPEN_VOID(lib, nghttp2_option_set_no_closed_streams)

DLOPEN(lib, nghttp2_session_server_new2, NGHTTP2_ERR_NOMEM)
DLOPEN_VOID(lib, nghttp2_session_del)
DLOPEN(lib, nghttp2_session_mem_recv, NGHTTP2_ERR_NOMEM)
DLOPEN(lib, nghttp2_session_mem_send, NGHTTP2_ERR_NOMEM)
DLOPEN(lib, nghttp2_session_want_read, 0)
DLOPEN(lib, nghttp2_session_want_write, 0)
DLOPEN(lib, nghttp2_session_terminate_session, NGHTTP2_ERR_NOMEM)
DLOPEN(lib, nghttp2_session_resume_data, NGHTTP2_ERR_NOMEM)
DLOPEN(lib, nghttp2_session_get_stream_user_data, NULL)
DLOPEN(lib, nghttp2_session_set_stream_user_data, NGHTTP2_ERR_NOMEM)

DLOPEN(lib, nghttp2_submit_settings, NGHTTP2_ERR_NOMEM)
DLOPEN(lib, nghttp2_submit_response, NGHTTP2_ERR_NOMEM)
DLOPEN(lib, nghttp2_submit_trailer, NGHTTP2_ERR_NOMEM)
DLOPEN(lib, nghttp2_submit_rst_stream, NGHTTP2_ERR_NOMEM)

DLOPEN(lib, nghttp2_session_client_new, NGHTTP2_ERR_NOMEM)
DLOPEN(lib, nghttp2_session_get_remote_settings, 0)
DLOPEN(lib, nghttp2_session_set_local_window_size, NGHTTP2_ERR_NOMEM)
DLOPEN(lib, nghttp2_submit_request, NGHTTP2_ERR_NOMEM)
