// The entry point of the shipped executables. It starts them with the host's libraries if those fit, and otherwise with
// the ones in the folder `konor-lib` (docs/adr/0029-a-single-file-for-nodes.md).
//
// An ELF file can name only one dynamic linker, by an absolute path. So the kernel loads the file as a static program,
// and this code does the rest of the kernel's work: it maps a dynamic linker, describes the original program in the
// auxiliary vector, and jumps to the linker. It runs without libc and without writable data.
//
// `choose-libraries.mjs` defines ENTRY, HEADERS and HEADER_COUNT of the original program, HOST_LINKER, LINKER_NAME,
// HOST_GLIBC and MULTIARCH.
#include <asm/stat.h>
#include <asm/unistd.h>
#include <linux/auxvec.h>
#include <linux/elf.h>
#include <linux/fcntl.h>
#include <linux/mman.h>

#define PATH_BYTES_MAX 4096
/** A dynamic linker has its headers and the names of its symbol versions within this many bytes. */
#define HEAD_BYTES 16384
#define COUNT(array) (sizeof(array) / sizeof(*(array)))

typedef unsigned long word;

/** Where the shipped libraries may be. The dynamic linker replaces `$ORIGIN` with the executable's folder. */
static const char *const SHIPPED[] = {"$ORIGIN/konor-lib", "$ORIGIN/../lib/konor-lib"};
static const char *const HOST_LIBSTDCXX[] = {
    "/usr/lib/" MULTIARCH "/libstdc++.so.6", "/usr/lib64/libstdc++.so.6", "/usr/lib/libstdc++.so.6"};

// `_start` calls `start`, and jumps to the result. The stack pointer and the register with the linker's exit handler
// stay as they were.
#if defined(__x86_64__)
__asm__(".globl _start\n_start: mov %rdx, %r12; mov %rsp, %rdi; call start; mov %r12, %rdx; jmp *%rax");

static long call(long number, word a, word b, word c, word d, word e, word f) {
  register word r10 __asm__("r10") = d, r8 __asm__("r8") = e, r9 __asm__("r9") = f;
  __asm__ volatile("syscall" : "+a"(number) : "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9) : "rcx", "r11", "memory");
  return number;
}
#elif defined(__aarch64__)
__asm__(".globl _start\n_start: mov x19, x0; mov x0, sp; bl start; mov x16, x0; mov x0, x19; br x16");

static long call(long number, word a, word b, word c, word d, word e, word f) {
  register word x0 __asm__("x0") = a, x1 __asm__("x1") = b, x2 __asm__("x2") = c, x3 __asm__("x3") = d;
  register word x4 __asm__("x4") = e, x5 __asm__("x5") = f, x8 __asm__("x8") = number;
  __asm__ volatile("svc 0" : "+r"(x0) : "r"(x1), "r"(x2), "r"(x3), "r"(x4), "r"(x5), "r"(x8) : "memory");
  return x0;
}
#else
#error "the packages support only x64 and arm64"
#endif

static word lengthOf(const char *text) {
  word length = 0;
  while (text[length]) length++;
  return length;
}

static int startsWith(const char *text, const char *prefix) {
  while (*prefix)
    if (*text++ != *prefix++) return 0;
  return 1;
}

/** Returns the end of the copy. */
static char *append(char *end, const char *text) {
  while ((*end = *text++)) end++;
  return end;
}

/** Exits with the code of `KONOR_CLI_SYSTEM_UNSUPPORTED`. */
static _Noreturn void fail(const char *message) {
  call(__NR_write, 2, (word)message, lengthOf(message), 0, 0, 0);
  for (;;) call(__NR_exit_group, 2, 0, 0, 0, 0, 0);
}

static long openFile(const char *path) { return call(__NR_openat, AT_FDCWD, (word)path, O_RDONLY, 0, 0, 0); }

/** Returns a negative number if the file is missing. */
static long ownerOf(const char *path, int flags) {
  struct stat status;
  long result = call(__NR_newfstatat, AT_FDCWD, (word)path, (word)&status, flags, 0, 0);
  return result < 0 ? result : (long)status.st_uid;
}

/** Returns the place of a value in the auxiliary vector. Linux always provides the types that this file uses. */
static word *auxiliary(word *vector, word type) {
  while (*vector != type) vector += 2;
  return vector + 1;
}

/** The host fits if it has libstdc++, and its dynamic linker defines the symbol version HOST_GLIBC. */
static int hostFits(long linker) {
  char head[HEAD_BYTES];
  long size = call(__NR_pread64, linker, (word)head, sizeof head, 0, 0, 0);
  int isNew = 0, hasLibstdcxx = 0;
  for (long at = 0; at + (long)sizeof HOST_GLIBC < size && !isNew; at++) isNew = startsWith(head + at, HOST_GLIBC);
  for (word at = 0; at < COUNT(HOST_LIBSTDCXX) && !hasLibstdcxx; at++) hasLibstdcxx = ownerOf(HOST_LIBSTDCXX[at], 0) >= 0;
  return isNew && hasLibstdcxx;
}

/**
 * Opens the dynamic linker in one of the SHIPPED folders. The folder must belong to root or to the executable's owner,
 * because any user can create one beside an executable in /tmp.
 */
static long openShippedLinker(const char *folder) {
  char path[PATH_BYTES_MAX + 64];
  long length = call(__NR_readlinkat, AT_FDCWD, (word) "/proc/self/exe", (word)path, PATH_BYTES_MAX, 0, 0);
  if (length <= 0) return -1;
  while (length > 0 && path[--length] != '/') continue;
  char *end = append(path + length, folder + lengthOf("$ORIGIN"));
  long owner = ownerOf(path, AT_SYMLINK_NOFOLLOW);
  if (owner < 0 || (owner != 0 && owner != ownerOf("/proc/self/exe", 0))) return -1;
  append(end, "/" LINKER_NAME);
  return openFile(path);
}

/** Makes the dynamic linker search a folder first. This replaces the entry DT_DEBUG, which only debuggers read. */
static void searchFirst(const char *folder) {
  const Elf64_Phdr *header = (const Elf64_Phdr *)HEADERS;
  while (header->p_type != PT_DYNAMIC) header++;
  Elf64_Dyn *strings = (Elf64_Dyn *)header->p_vaddr, *spare = strings;
  while (strings->d_tag != DT_STRTAB) strings++;
  while (spare->d_tag != DT_DEBUG) spare++;
  spare->d_tag = DT_RPATH;
  spare->d_un.d_val = (word)folder - strings->d_un.d_ptr;
}

/** Renames environment variables by their first letter. */
static void renameVariables(char **environment, const char *prefix, char letter) {
  for (; *environment; environment++)
    if (startsWith(*environment, prefix)) **environment = letter;
}

static word map(word address, word size, word protection, word flags, long file, word offset) {
  long result = call(__NR_mmap, address, size, protection, flags | MAP_PRIVATE, file, offset);
  if (result < 0) fail("konor: cannot map the dynamic linker. Its file system must allow execution.\n");
  return result;
}

/** Maps a dynamic linker as the kernel would. Stores its address in `base`, and returns its entry point. */
static word mapLinker(long file, word pageBytes, word *base) {
  union {
    Elf64_Ehdr elf;
    char bytes[HEAD_BYTES];
  } head;
  long size = call(__NR_pread64, file, (word)&head, sizeof head, 0, 0, 0);
  if (size < (long)sizeof head.elf || !startsWith(head.bytes, ELFMAG) ||
      head.elf.e_phoff + head.elf.e_phnum * sizeof(Elf64_Phdr) > (word)size)
    fail("konor: the dynamic linker " LINKER_NAME " is damaged\n");
  const Elf64_Phdr *first = (const Elf64_Phdr *)(head.bytes + head.elf.e_phoff), *last = first + head.elf.e_phnum;
  word span = 0;
  for (const Elf64_Phdr *one = first; one < last; one++)
    if (one->p_type == PT_LOAD) span = one->p_vaddr + one->p_memsz;
  // The file's segments replace parts of this mapping. The rest provides their zero-filled ends.
  *base = map(0, span, PROT_READ | PROT_WRITE, MAP_ANONYMOUS, -1, 0);
  for (const Elf64_Phdr *one = first; one < last; one++) {
    if (one->p_type != PT_LOAD) continue;
    word begin = *base + one->p_vaddr, lead = begin % pageBytes;
    word protection = PROT_READ | (one->p_flags & PF_W ? PROT_WRITE : 0) | (one->p_flags & PF_X ? PROT_EXEC : 0);
    map(begin - lead, lead + one->p_filesz, protection, MAP_FIXED, file, one->p_offset - lead);
    if (one->p_memsz > one->p_filesz)
      for (word at = begin + one->p_filesz; at % pageBytes != 0; at++) *(char *)at = 0;
  }
  call(__NR_close, file, 0, 0, 0, 0, 0);
  return *base + head.elf.e_entry;
}

/** Runs twice: the kernel enters here, and so does the dynamic linker when it is done. Returns where to continue. */
word start(word *stack) {
  char **environment = (char **)(stack + stack[0] + 2);
  word *vector = (word *)environment;
  while (*vector++) continue;
  word *base = auxiliary(vector, AT_BASE);
  if (*base != 0) {
    renameVariables(environment, "\1D_PRELOAD=", 'L');
    return ENTRY;
  }

  long linker = openFile(HOST_LINKER);
  // A program with file capabilities must load nothing from beside a link to it.
  int mayUseShipped = !hostFits(linker) && !*auxiliary(vector, AT_SECURE);
  for (word at = 0; mayUseShipped && at < COUNT(SHIPPED); at++) {
    long shipped = openShippedLinker(SHIPPED[at]);
    if (shipped < 0) continue;
    call(__NR_close, linker, 0, 0, 0, 0, 0);
    linker = shipped;
    searchFirst(SHIPPED[at]);
    // The host's preloaded libraries are built for another libc. Child processes still get the variable.
    renameVariables(environment, "LD_PRELOAD=", '\1');
    break;
  }
  if (linker < 0)
    fail("konor: this system has no glibc, so konor needs its folder konor-lib and a mounted /proc.\n"
         "`konor agent copy PATH` writes that folder beside the executable. Keep both together, with one owner.\n");
  *auxiliary(vector, AT_PHDR) = HEADERS;
  *auxiliary(vector, AT_PHNUM) = HEADER_COUNT;
  return mapLinker(linker, *auxiliary(vector, AT_PAGESZ), base);
}
