#include "control/cli/capture/terminal.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#define POLL_MS 100

static volatile sig_atomic_t wants_end;
static struct termios settings_before;
static bool is_taken;

static void on_signal(int number)
{
        (void)number;
        wants_end = 1;
}

void terminal_catch_signals(void)
{
        // Without SA_RESTART, so that they also end a write to a pipe that nobody reads.
        const struct sigaction action = {.sa_handler = on_signal};

        sigaction(SIGINT, &action, NULL);
        sigaction(SIGTERM, &action, NULL);
        sigaction(SIGHUP, &action, NULL);
}

bool terminal_wants_end(void)
{
        return wants_end != 0;
}

bool terminal_take(void)
{
        const char *kind = getenv("TERM");
        struct termios settings;

        if (kind == NULL || strcmp(kind, "dumb") == 0 || !isatty(STDOUT_FILENO) ||
            tcgetpgrp(STDIN_FILENO) != getpgrp() || tcgetattr(STDIN_FILENO, &settings_before) < 0)
                return false;
        settings = settings_before;
        settings.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
        // These keys would leave the shell on the alternate screen.
        settings.c_cc[VSUSP] = settings.c_cc[VQUIT] = _POSIX_VDISABLE;
        is_taken = tcsetattr(STDIN_FILENO, TCSANOW, &settings) == 0;
        if (is_taken)
                fputs("\033[?1049h\033[?25l", stdout);
        return is_taken;
}

void terminal_release(void)
{
        if (!is_taken)
                return;
        fputs("\033[?25h\033[?1049l", stdout);
        fflush(stdout);
        tcsetattr(STDIN_FILENO, TCSANOW, &settings_before);
        is_taken = false;
}

void terminal_poll(struct http_multi *calls)
{
        const int keyboard = is_taken ? STDIN_FILENO : -1;
        bool has_key = false;
        char key;

        http_multi_poll(calls, &keyboard, &has_key, 1, POLL_MS);
        if (has_key && (read(STDIN_FILENO, &key, 1) != 1 || key == 'q'))
                wants_end = 1;
}

const char *terminal_safe(const char *text, char *out, size_t size)
{
        snprintf(out, size, "%s", text != NULL ? text : "");
        for (char *c = out; *c != '\0'; c++)
                if (*c < ' ' || *c > '~')
                        *c = '?';
        return out;
}
