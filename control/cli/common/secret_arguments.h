#ifndef LICTOR_COMMON_SECRET_ARGUMENTS_H
#define LICTOR_COMMON_SECRET_ARGUMENTS_H

/**
 * Overwrite tokens and keys in the command line that `ps` shows. They are visible for the moment
 * between exec and this call; files and the environment are not.
 * returns  a copy of the arguments as they were, to be freed with free().
 */
char **secret_arguments_hide(int argc, char *argv[]);

#endif
