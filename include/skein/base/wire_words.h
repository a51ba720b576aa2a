// What the protocol calls roles.
//
// In the code a node is a primary or a replica. On the wire, in nodes.conf and in replies it goes by the
// words that clients and other nodes know; sentences and names of fields that have them stand as a whole
// where they are said, to be found by searching for them.
#pragma once

#include <string_view>

namespace skein::wire_words {

inline constexpr std::string_view kPrimary = "master";
inline constexpr std::string_view kReplica = "slave";
// As newer commands answer.
inline constexpr std::string_view kNewReplica = "replica";

// Where Sentinels greet each other on the servers they watch.
inline constexpr std::string_view kHelloChannel = "__sentinel__:hello";
// The errors of SENTINEL FAILOVER, from a Sentinel or a replica group.
inline constexpr std::string_view kNoGoodReplica = "NOGOODSLAVE No suitable replica to promote";
inline constexpr std::string_view kFailoverInProgress = "INPROG Failover already in progress";

// Our own, in REPLCONF: a Skein's capability as a replica; and what a version follows, in a primary's stream
// and in a replica's ACK.
inline constexpr std::string_view kSkeinCapability = "skein";
inline constexpr std::string_view kOldestPeerIs = "oldest-peer=";
// A replica lists the built-in modules whose values it can load. Its primary answers with its own list after
// +OK.
inline constexpr std::string_view kModulesAre = "modules=";
// Follows that answer if the stream may come from Redis Stack 7, whose JSON.DEL keeps an emptied document.
inline constexpr std::string_view kKeepsEmptiedRoot = "keeps-emptied-root";
// In an ACK, a replica lists the modules that one of its own replicas lacks.
inline constexpr std::string_view kReplicasLack = "replicas-lack=";
// A primary sends its encoded ModulePeers to its replicas after this prefix.
inline constexpr std::string_view kModulePeersAre = "module-peers=";
// In a cluster a replica names the node that it means to copy.
inline constexpr std::string_view kSourceIs = "source=";
inline constexpr std::string_view kNodeIs = "node=";  // The replica's own cluster node ID.
// A cluster replica with this capability gets, after the ID in +CONTINUE, the offset at which that ID began.
inline constexpr std::string_view kIdOffsetCapability = "id-offset";
// A replica with this capability answers the REPLCONF option of the same name with a SuccessorReport.
inline constexpr std::string_view kSuccessorCheck = "successor-check";
// A replica sends its listener key after this prefix. See prove_listener().
inline constexpr std::string_view kListenerKeyIs = "listener-key=";
// `HELLO 2 listener-proof <nonce>` returns the result of prove_listener(), and needs no login.
inline constexpr std::string_view kListenerProof = "listener-proof";
// A replica with this capability can give its data to a primary that has crashed. Such a primary adds the
// word to its list of modules. The replica then sends the REPLCONF option kRecoveryOffer, and after the reply
// kSendDataset its snapshot, in kRecoveryData options. The last of these is empty, and only it gets a reply.
inline constexpr std::string_view kRecovery = "recovery";
inline constexpr std::string_view kRecoveryOffer = "recovery-offer";
inline constexpr std::string_view kSendDataset = "SEND";
inline constexpr std::string_view kRecoveryData = "recovery-data";
// A primary sends its slot migration marks to its replicas after this prefix.
inline constexpr std::string_view kMigrationMarksAre = "slot-migration=";
// A synchronous primary with several replicas sends its commit offset after this prefix.
inline constexpr std::string_view kCommittedIs = "committed=";

}  // namespace skein::wire_words
