#include <stdlib.h>

#include "control/cli/cli.h"
#include "control/cli/common/secret_arguments.h"

int main(int argc, char *argv[])
{
        char **arguments = secret_arguments_hide(argc, argv);
        const int status = cli_run(argc, arguments);

        free(arguments);
        return status;
}
