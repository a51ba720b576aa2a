// Checks the rule of docs/reference/files.md#kept-copies: when a full sync or the loss of a slot removes the
// last copy of an acknowledged write, the node keeps a copy or reports the loss. It may treat the write as a
// mere tail only if another node was promoted in place of its writer.
//
// The check knows who has a write from the ledger alone, and reads no replication ID, offset or version. A
// write that a fault has destroyed is in no dataset any more, so it needs no exemption.
#pragma once

#include <skein/cluster/node/rules/replacement.h>

#include <vector>

#include "machines/journal.h"
#include "write_ledger.h"

namespace skein::sim {

class DataWitness;

class LastCopyRule {
 public:
  LastCopyRule(const DataWitness& cluster, const WriteLedger& ledger, Journal& journal)
      : cluster_(cluster), ledger_(ledger), journal_(journal) {}

  void on_acknowledged(const Host& host, KeyValue value);
  void on_promoted(const Host& host);
  // A command has deleted or overwritten the key with this value, for example because the key has migrated.
  void on_deleted(KeyValue value);
  // The host's dataset is about to become `next`, and the product has reached this verdict.
  void on_replacing(const Host& host, const Dataset& next, Replacement verdict);

 private:
  struct Write {
    bool needs_copy = false;  // It was acknowledged, and has not been deleted, kept or reported.
    NodeId shard;
    std::size_t term = 0;  // The number of promotions up to the last one of its writer.
  };
  struct Promotion {
    const Host* winner = nullptr;
    NodeId shard;
  };

  [[nodiscard]] NodeId shard_of(const Host& host) const;
  [[nodiscard]] bool was_writer_replaced(KeyValue value) const;

  const DataWitness& cluster_;
  const WriteLedger& ledger_;
  Journal& journal_;
  std::vector<Write> writes_;  // They are indexed by value.
  std::vector<Promotion> promotions_;
};

}  // namespace skein::sim
