#include "dataplane/port/shm/peer_memory.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>

uint8_t *peer_memory_map(struct peer_mapping *mapping, int fd, uint64_t offset, uint64_t size)
{
        uint64_t end = offset + size;
        struct stat file;
        uint8_t *start;

        // Pages behind the file's end would be SIGBUS. Files that take no seal are trusted to stay.
        (void)fcntl(fd, F_ADD_SEALS, F_SEAL_SHRINK);
        if (end < offset || end > INT64_MAX || fstat(fd, &file) < 0 ||
            (S_ISREG(file.st_mode) && end > (uint64_t)file.st_size))
                return NULL;
        // Huge pages are unmapped only whole.
        end = roundup(end, (uint64_t)file.st_blksize);
        start = mmap(NULL, end, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
        if (start == MAP_FAILED)
                return NULL;
        // A guest's whole memory, with its secrets, does not belong in our core dumps.
        (void)madvise(start, end, MADV_DONTDUMP);
        *mapping = (struct peer_mapping){start, end};
        return start + offset;
}

void peer_memory_unmap(struct peer_mapping mappings[], size_t count)
{
        for (size_t i = 0; i < count; i++) {
                if (mappings[i].start != NULL)
                        munmap(mappings[i].start, mappings[i].length);
                mappings[i] = (struct peer_mapping){0};
        }
}
