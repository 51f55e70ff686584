#ifndef LICTOR_PLAIN_REDIRECT_H
#define LICTOR_PLAIN_REDIRECT_H

/** A test's output, sent to a file that the test can read; see criterion.h. */

#include <stdio.h>

void cr_redirect_stdout(void);
void cr_redirect_stderr(void);

/** returns  a stream that reads what was written since cr_redirect_stderr. */
FILE *cr_get_redirected_stderr(void);

#endif
