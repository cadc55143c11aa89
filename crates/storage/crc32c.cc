// Replaces RocksDB's util/crc32c.cc in rocksdb.sh. On x86, RocksDB selects hardware CRC32C at
// compile time only; this selects it at run time, so the programs also run without SSE 4.2.

#ifndef __x86_64__
#include "util/crc32c.cc"
#else
#include <nmmintrin.h>

#include "util/coding.h"
#include "util/crc32c.h"

#define Extend ExtendPortable
#include "util/crc32c.cc"
#undef Extend

namespace rocksdb::crc32c {

__attribute__((target("sse4.2"))) uint32_t ExtendSse42(uint32_t crc, const char* data, size_t size) {
  uint64_t state = ~crc;
  for (; size >= 8; data += 8, size -= 8) state = _mm_crc32_u64(state, DecodeFixed64(data));
  for (; size > 0; data++, size--) state = _mm_crc32_u8(state, *data);
  return ~state;
}

uint32_t Extend(uint32_t crc, const char* data, size_t size) {
  return __builtin_cpu_supports("sse4.2") ? ExtendSse42(crc, data, size)
                                          : ExtendPortable(crc, data, size);
}

}  // namespace rocksdb::crc32c
#endif
