/* Preloaded into doozer: one write to a file fails as on a full disk. FAILING_WRITE is its number, counted over all threads. */
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static atomic_int writes;

ssize_t pwrite64(int fd, const void *data, size_t size, off_t offset)
{
    if (fd > STDERR_FILENO && ++writes == atoi(getenv("FAILING_WRITE")))
    {
        errno = ENOSPC;
        return -1;
    }

    return syscall(SYS_pwrite64, fd, data, size, offset);
}
