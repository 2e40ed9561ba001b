// Replaces a server's resolver, wall clock and disk, through LD_PRELOAD. No lookup leaves the process.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <netdb.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define REAL(function) ((__typeof__(&function))dlsym(RTLD_NEXT, #function))

static int number(const char *variable) {
    const char *text = getenv(variable);
    return text ? atoi(text) : 0;
}

// Names that begin with "db" have the loopback address of one version. No other name exists.
int getaddrinfo(const char *name, const char *port, const struct addrinfo *hints, struct addrinfo **found) {
    sleep(number("MOCK_LOOKUP_SECONDS"));
    if (strncmp(name, "db", 2) != 0) return EAI_NONAME;
    const char *host = number("MOCK_IPV6") ? "::1" : "127.0.0.1";
    // This name has an outdated address before the right one.
    if (strcmp(name, "db-moved.test") == 0)
        return REAL(getaddrinfo)("127.0.0.2", port, hints, found) ?: REAL(getaddrinfo)(host, port, hints, &(*found)->ai_next);
    return REAL(getaddrinfo)(host, port, hints, found);
}

// Narrows "all addresses" to loopback. A socket for IPv6 gets that of the names, and so must accept both versions.
int bind(int socket, const struct sockaddr *address, socklen_t length) {
    union { struct sockaddr any; struct sockaddr_in v4; struct sockaddr_in6 v6; struct sockaddr_storage room; } own;
    memcpy(&own, address, length);
    if (own.any.sa_family == AF_INET && own.v4.sin_addr.s_addr == INADDR_ANY)
        own.v4.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (own.any.sa_family == AF_INET6 && IN6_IS_ADDR_UNSPECIFIED(&own.v6.sin6_addr))
        inet_pton(AF_INET6, number("MOCK_IPV6") ? "::1" : "::ffff:127.0.0.1", &own.v6.sin6_addr);
    return REAL(bind)(socket, &own.any, length);
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = REAL(clock_gettime)(clock, time);
    if (clock == CLOCK_REALTIME) time->tv_sec += number("MOCK_CLOCK_SECONDS");
    return result;
}

// No sync returns while the file exists that MOCK_DISK_HANGS names.
static void wait_for_disk(void) {
    const char *file = getenv("MOCK_DISK_HANGS");
    while (file && access(file, F_OK) == 0) usleep(10000);
}

int fsync(int file) {
    wait_for_disk();
    return REAL(fsync)(file);
}

int fdatasync(int file) {
    wait_for_disk();
    return REAL(fdatasync)(file);
}

// While MOCK_BLOCKED names a symbolic link, no file whose path contains the link's text is opened, linked or written.
static void wait_for_file(const char *path) {
    const char *link = getenv("MOCK_BLOCKED");
    char part[256] = {0};
    while (link && readlink(link, part, sizeof part - 1) > 0 && strstr(path, part)) usleep(10000);
}

int open64(const char *path, int flags, ...) {
    va_list rest;
    va_start(rest, flags);
    int mode = flags & O_CREAT ? va_arg(rest, int) : 0;
    va_end(rest);
    wait_for_file(path);
    return REAL(open64)(path, flags, mode);
}

int linkat(int from_folder, const char *from, int to_folder, const char *to, int flags) {
    wait_for_file(to);
    return REAL(linkat)(from_folder, from, to_folder, to, flags);
}

// All files together are written no faster than MOCK_DISK_BYTES_PER_SECOND.
static void wait_for_bandwidth(size_t count) {
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static double free_at;
    double rate = number("MOCK_DISK_BYTES_PER_SECOND");
    if (rate == 0) return;

    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    double now = time.tv_sec + time.tv_nsec / 1e9;
    pthread_mutex_lock(&lock);
    free_at = (free_at > now ? free_at : now) + count / rate;
    double wait = free_at - now;
    pthread_mutex_unlock(&lock);
    usleep(wait * 1e6);
}

ssize_t write(int file, const void *bytes, size_t count) {
    char link[32], path[4096] = {0};
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (readlink(link, path, sizeof path - 1) > 0) wait_for_file(path);
    if (path[0] == '/' && file != STDERR_FILENO) wait_for_bandwidth(count);
    return REAL(write)(file, bytes, count);
}
