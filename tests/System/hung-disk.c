/* Preloaded into doozerd: its writes to files block while the file named by HUNG_DISK_FILE exists, as on a network disk that
   hangs. The journal looks up fdatasync in libc itself, so a preloaded fdatasync would not be called. */
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

ssize_t pwrite64(int fd, const void *data, size_t size, off_t offset)
{
    const char *marker = getenv("HUNG_DISK_FILE");
    while (marker != NULL && access(marker, F_OK) == 0)
    {
        usleep(50000);
    }

    return syscall(SYS_pwrite64, fd, data, size, offset);
}
