// All databases of a node and what they share.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <skein/keyspace/database.h>
#include <skein/keyspace/library_codes.h>

namespace skein {

class Keyspace {
 public:
  Keyspace(int databases, bool cluster_mode, std::uint64_t hash_seed);

  [[nodiscard]] KeyspaceContext& context() { return context_; }
  [[nodiscard]] const KeyspaceContext& context() const { return context_; }
  [[nodiscard]] int count() const { return static_cast<int>(databases_.size()); }
  [[nodiscard]] Database& db(int index) { return *databases_[static_cast<std::size_t>(index)]; }
  [[nodiscard]] const Database& db(int index) const { return *databases_[static_cast<std::size_t>(index)]; }
  [[nodiscard]] std::size_t total_keys() const;
  // Hashes of which a field has an expiry.
  [[nodiscard]] std::size_t expiring_hashes() const;
  [[nodiscard]] ModuleCounts module_keys() const;
  [[nodiscard]] LibraryCodes& libraries() { return libraries_; }
  [[nodiscard]] const LibraryCodes& libraries() const { return libraries_; }
  // A command has changed the libraries: that is to be saved.
  void count_library_change() { ++context_.unsaved.count_; }

  // Takes everything out of one database, or of all when `db` is negative, and tells whoever listens.
  // The result lacks the tables that a snapshot still needs.
  [[nodiscard]] std::vector<DetachedTables> flush(int db);
  void swap(int a, int b);

 private:
  KeyspaceContext context_;
  std::vector<std::unique_ptr<Database>> databases_;
  LibraryCodes libraries_;
};

}  // namespace skein
