// The C++ side of ingest.rs.

#include <cstdio>

#include "rocksdb/db.h"
#include "rocksdb/version.h"

using namespace rocksdb;

// The private definitions in db/c.cc. Compare them when RocksDB is updated.
static_assert(ROCKSDB_MAJOR == 11 && ROCKSDB_MINOR == 8);
struct rocksdb_t {
  DB* rep;
};
struct rocksdb_column_family_handle_t {
  ColumnFamilyHandle* rep;
  bool immortal;
};

struct BnyTable {
  rocksdb_column_family_handle_t* family;
  const char* path;
  size_t path_size;
};

extern "C" bool bny_ingest(rocksdb_t* db, const BnyTable* tables, size_t count, char* error,
                           size_t error_size) noexcept {
  std::vector<IngestExternalFileArg> arguments(count);
  for (size_t at = 0; at < count; at++) {
    arguments[at].column_family = tables[at].family->rep;
    arguments[at].external_files.emplace_back(tables[at].path, tables[at].path_size);
    arguments[at].options.move_files = true;
  }
  Status status = db->rep->IngestExternalFiles(arguments);
  if (!status.ok()) snprintf(error, error_size, "%s", status.ToString().c_str());
  return status.ok();
}
