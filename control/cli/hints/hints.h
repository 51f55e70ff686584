#ifndef CONTROL_CLI_HINTS_HINTS_H
#define CONTROL_CLI_HINTS_HINTS_H

/** What to type instead, after a command line that did not work. */

struct config_ports;

/**
 * The flags with which an agent that failed to start can run beside the one that has its ports or
 * its data folder. Ports are tried by binding them, so the agent must have closed its own.
 * @error  the negative errno of its failure: -EADDRINUSE for a port, -ENOLCK for the folder.
 * returns  lines for the caller to print and free; NULL when nothing was in use.
 */
char *hint_second_agent(const struct config_ports *ports, int error);

#endif
