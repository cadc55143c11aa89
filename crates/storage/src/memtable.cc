// The C++ side of memtable.rs.

#include <endian.h>

#include <algorithm>
#include <atomic>
#include <mutex>
#include <utility>
#include <vector>

#include "db/lookup_key.h"
#include "memory/arena.h"
#include "rocksdb/memtablerep.h"
#include "rocksdb/options.h"
#include "rocksdb/version.h"

using namespace rocksdb;

// The private definition in db/c.cc. Compare them when RocksDB is updated.
static_assert(ROCKSDB_MAJOR == 11 && ROCKSDB_MINOR == 8);
struct rocksdb_options_t {
  Options rep;
};

namespace {

// An internal key is the user's key, then a sequence number and a type.
constexpr size_t kTrailerBytes = 8;
// Limits what a reader may have to sort.
constexpr size_t kUnsortedMax = 4096;
// Each run is more than this many times as long as the next newer one.
constexpr size_t kRunRatio = 4;
// How many entries ahead an iterator prefetches.
constexpr ptrdiff_t kLookAhead = 4;

// The first 16 bytes of a user's key, padded with zeros. Keys with different heads are in the
// order of their heads, so most comparisons do not follow the pointer to the key.
using Head = std::pair<uint64_t, uint64_t>;

Head HeadOf(Slice internal_key) {
  uint64_t words[2] = {};
  memcpy(words, internal_key.data(), std::min(internal_key.size() - kTrailerBytes, sizeof words));
  return {be64toh(words[0]), be64toh(words[1])};
}

struct Entry {
  Head head;
  // RocksDB's encoding of the key and the value, in the memtable's arena.
  const char* record;
};

struct Target {
  Head head;
  Slice key;
};

struct Less {
  const MemTableRep::KeyComparator& compare;

  bool operator()(const Entry& a, const Entry& b) const {
    return a.head != b.head ? a.head < b.head : compare(a.record, b.record) < 0;
  }
  bool operator()(const Entry& a, const Target& b) const {
    return a.head != b.head ? a.head < b.head : compare(a.record, b.key) < 0;
  }
  bool operator()(const Target& a, const Entry& b) const {
    return a.head != b.head ? a.head < b.head : compare(b.record, a.key) > 0;
  }
};

// Sorted, not empty, and never changed once it is shared.
using Run = std::vector<Entry>;
using Runs = std::vector<std::shared_ptr<const Run>>;

class SortedRuns : public MemTableRep {
 public:
  SortedRuns(const KeyComparator& compare, Allocator* allocator)
      : MemTableRep(allocator), less_{compare} {}

  void Insert(KeyHandle handle) override {
    auto record = static_cast<const char*>(handle);
    std::lock_guard lock(mutex_);
    unsorted_.push_back({HeadOf(GetLengthPrefixedSlice(record)), record});
    entries_.store(entries_.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
    if (unsorted_.size() >= kUnsortedMax) Sort();
  }

  void InsertConcurrently(KeyHandle handle) override { Insert(handle); }

  bool Contains(const char* record) const override {
    Cursor cursor(*this);
    cursor.Seek({}, record);
    return cursor.Valid() && less_.compare(cursor.key(), record) == 0;
  }

  void Get(const LookupKey& key, void* state, bool (*visit)(void*, const char*)) override {
    Cursor cursor(*this);
    cursor.Seek(key.internal_key(), nullptr);
    while (cursor.Valid() && visit(state, cursor.key())) cursor.Next();
  }

  size_t ApproximateMemoryUsage() override {
    return entries_.load(std::memory_order_relaxed) * sizeof(Entry);
  }

  Iterator* GetIterator(Arena* arena) override {
    if (arena == nullptr) return new Cursor(*this);
    return new (arena->AllocateAligned(sizeof(Cursor))) Cursor(*this);
  }

 private:
  // Merges the runs. Each seek takes the current ones, so it sees all that was inserted before it.
  class Cursor : public Iterator {
   public:
    explicit Cursor(const SortedRuns& table) : table_(table) {}

    bool Valid() const override { return !rests_.empty(); }
    const char* key() const override { return rests_.back().first->record; }

    void Next() override {
      Rest& rest = rests_.back();
      if (++rest.first == rest.end) return rests_.pop_back();
      if (rest.end - rest.first > kLookAhead) __builtin_prefetch(rest.first[kLookAhead].record);
      PlaceLast();
    }

    void Seek(const Slice& key, const char* record) override { From(TargetOf(key, record)); }

    void SeekToFirst() override {
      From([](const Run& run) { return run.begin(); });
    }

    void Prev() override {
      Before([this, current = *rests_.back().first](const Run& run) {
        return std::lower_bound(run.begin(), run.end(), current, table_.less_);
      });
    }

    void SeekForPrev(const Slice& key, const char* record) override {
      Before([this, target = TargetOf(key, record)](const Run& run) {
        return std::upper_bound(run.begin(), run.end(), target, table_.less_);
      });
    }

    void SeekToLast() override {
      Before([](const Run& run) { return run.end(); });
    }

   private:
    // What is left of a run. Not empty.
    struct Rest {
      Run::const_iterator first, end;
    };

    // RocksDB passes a key in either form.
    static Target TargetOf(Slice key, const char* record) {
      if (record != nullptr) key = GetLengthPrefixedSlice(record);
      return {HeadOf(key), key};
    }

    void From(Target target) {
      From([&](const Run& run) {
        return std::lower_bound(run.begin(), run.end(), target, table_.less_);
      });
    }

    // Moves to the first entry at or after the position that `find` gives in each run.
    void From(auto find) {
      runs_ = table_.Current();
      rests_.clear();
      rests_.reserve(runs_->size());
      for (const auto& run : *runs_) {
        Rest rest{find(*run), run->end()};
        if (rest.first == rest.end) continue;
        rests_.push_back(rest);
        PlaceLast();
      }
    }

    // Moves to the last entry before the position that `find` gives in each run.
    void Before(auto find) {
      const Entry* last = nullptr;
      auto runs = table_.Current();
      for (const auto& run : *runs) {
        auto at = find(*run);
        if (at != run->begin() && (last == nullptr || table_.less_(*last, at[-1]))) last = &at[-1];
      }
      if (last == nullptr) return rests_.clear();
      Seek({}, last->record);
    }

    void PlaceLast() {
      auto at = rests_.end() - 1;
      for (; at != rests_.begin() && table_.less_(*at[-1].first, *at->first); --at) {
        std::swap(at[-1], *at);
      }
    }

    const SortedRuns& table_;
    std::shared_ptr<const Runs> runs_;
    // In descending order of their first entries.
    std::vector<Rest> rests_;
  };

  std::shared_ptr<const Runs> Current() const {
    std::lock_guard lock(mutex_);
    if (!unsorted_.empty()) Sort();
    return runs_;
  }

  // Turns the unsorted entries into a run. Needs the lock.
  void Sort() const {
    Run run = std::exchange(unsorted_, {});
    // They are a few sorted batches, on which a merge sort mispredicts the fewest branches.
    std::stable_sort(run.begin(), run.end(), less_);
    run.shrink_to_fit();
    auto runs = std::make_shared<Runs>(*runs_);
    for (; !runs->empty() && runs->back()->size() <= kRunRatio * run.size(); runs->pop_back()) {
      const Run& older = *runs->back();
      Run merged;
      merged.reserve(older.size() + run.size());
      std::merge(older.begin(), older.end(), run.begin(), run.end(), std::back_inserter(merged),
                 less_);
      run = std::move(merged);
    }
    runs->push_back(std::make_shared<const Run>(std::move(run)));
    runs_ = std::move(runs);
  }

  const Less less_;
  std::atomic<size_t> entries_ = 0;
  mutable std::mutex mutex_;
  mutable Run unsorted_;
  mutable std::shared_ptr<const Runs> runs_ = std::make_shared<Runs>();
};

struct Factory : MemTableRepFactory {
  const char* Name() const override { return "BanyanSortedRuns"; }
  bool IsInsertConcurrentlySupported() const override { return true; }

  using MemTableRepFactory::CreateMemTableRep;
  MemTableRep* CreateMemTableRep(const MemTableRep::KeyComparator& compare, Allocator* allocator,
                                 const SliceTransform*, Logger*) override {
    return new SortedRuns(compare, allocator);
  }
};

}  // namespace

extern "C" void bny_use_sorted_runs(rocksdb_options_t* options) {
  options->rep.memtable_factory = std::make_shared<Factory>();
}
