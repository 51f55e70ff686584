#include "control/api/v1/lictor/why/records.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        if (size <= UINT16_MAX)
                json_decref(why_records(data, (uint16_t)size));
        return 0;
}
