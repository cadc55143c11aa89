// The C++ side of tables.rs.

#include "rocksdb/file_system.h"
#include "rocksdb/options.h"
#include "rocksdb/sst_file_reader.h"
#include "rocksdb/table.h"
#include "rocksdb/version.h"

using namespace rocksdb;

// The private definition in db/c.cc. Compare them when RocksDB is updated.
static_assert(ROCKSDB_MAJOR == 11 && ROCKSDB_MINOR == 8);
struct rocksdb_options_t {
  Options rep;
};

using Accepts = bool (*)(const char* key, size_t key_size, const char* value, size_t value_size);
using Reads = size_t (*)(void* source, uint64_t offset, char* data, size_t size);

namespace {

using Io = const IOOptions&;
using Debug = IODebugContext*;
using Path = const std::string&;

constexpr char kProperty[] = "banyan.stamp";

struct Stamper : TablePropertiesCollector {
  Accepts accepts;
  uint8_t stamp;
  bool sound = true;

  Stamper(Accepts check, uint8_t value) : accepts(check), stamp(value) {}
  const char* Name() const override { return kProperty; }
  Status AddUserKey(const Slice& key, const Slice& value, EntryType type, SequenceNumber, uint64_t) override {
    sound &= type == kEntryPut ? accepts(key.data(), key.size(), value.data(), value.size())
                               : type == kEntryDelete;
    return Status::OK();
  }
  Status Finish(UserCollectedProperties* properties) override {
    if (sound) properties->emplace(kProperty, std::to_string(stamp));
    return Status::OK();
  }
  UserCollectedProperties GetReadableProperties() const override { return {}; }
};

struct Stampers : TablePropertiesCollectorFactory {
  const Stamper fresh;

  Stampers(Accepts accepts, uint8_t stamp) : fresh(accepts, stamp) {}
  const char* Name() const override { return kProperty; }
  TablePropertiesCollector* CreateTablePropertiesCollector(Context) override { return new Stamper(fresh); }
};

struct Source : FSRandomAccessFile {
  Reads reads;
  void* source;
  uint64_t bytes;

  IOStatus Read(uint64_t offset, size_t size, Io, Slice* result, char* scratch, Debug) const override {
    *result = Slice(scratch, size ? reads(source, offset, scratch, size) : 0);
    return IOStatus::OK();
  }
  IOStatus GetFileSize(uint64_t* size) override {
    *size = bytes;
    return IOStatus::OK();
  }
};

// Has the same file under every name.
struct OneFile : FileSystemWrapper {
  Source file;

  OneFile() : FileSystemWrapper(FileSystem::Default()) {}
  const char* Name() const override { return "BanyanOneFile"; }
  IOStatus NewRandomAccessFile(Path, const FileOptions&, std::unique_ptr<FSRandomAccessFile>* result, Debug) override {
    result->reset(new Source(file));
    return IOStatus::OK();
  }
  IOStatus GetFileSize(Path, Io, uint64_t* size, Debug) override { return file.GetFileSize(size); }
  void SupportedOps(int64_t& operations) override { operations = 0; }
};

}  // namespace

extern "C" void bny_stamp_tables(rocksdb_options_t* options, Accepts accepts, uint8_t stamp) {
  options->rep.table_properties_collector_factories.push_back(std::make_shared<Stampers>(accepts, stamp));
}

extern "C" bool bny_table_is_sound(Reads reads, void* source, uint64_t size, uint8_t stamp) noexcept try {
  auto files = std::make_shared<OneFile>();
  files->file.reads = reads;
  files->file.source = source;
  files->file.bytes = size;
  std::unique_ptr<Env> env = NewCompositeEnv(files);
  BlockBasedTableOptions format;
  format.no_block_cache = true;
  Options options;
  options.env = env.get();
  options.table_factory.reset(NewBlockBasedTableFactory(format));

  SstFileReader table(options);
  if (!table.Open("table.sst").ok()) return false;
  UserCollectedProperties properties = table.GetTableProperties()->user_collected_properties;
  return properties[kProperty] == std::to_string(stamp) && table.VerifyChecksum().ok();
} catch (const std::exception&) {
  // A damaged length can make an allocation fail.
  return false;
}
