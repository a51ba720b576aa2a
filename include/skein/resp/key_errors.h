// The errors that a well-formed write command can return because of the data that it finds.
//
// Every data-dependent error must be listed here. If a replica or the AOF loader gets an unlisted error, it
// concludes that this server does not support the command (dispatch/stream_calls.h).
#pragma once

#include <string_view>

#include <skein/resp/reply_errors.h>

namespace skein::errors {

inline constexpr std::string_view kComparesNoString =
    "ERR Key should be of string type if conditions are specified";
inline constexpr std::string_view kNoSuchFilter = "ERR not found";
inline constexpr std::string_view kFilterExists = "ERR item exists";
inline constexpr std::string_view kFilterFull = "ERR non scaling filter is full";
inline constexpr std::string_view kFilterCannotGrow =
    "ERR the filter is full, and another layer would exceed its limits";
inline constexpr std::string_view kChunkOutsideFilter =
    "ERR the chunk does not lie within one layer of the filter";
inline constexpr std::string_view kFieldNotInteger = "ERR hash value is not an integer";
inline constexpr std::string_view kFieldNotFloat = "ERR hash value is not a float";
inline constexpr std::string_view kScoreNotNumber = "ERR resulting score is not a number (NaN)";
inline constexpr std::string_view kSortedNotNumbers = "ERR One or more scores can't be converted into double";
inline constexpr std::string_view kNoSuchGeoMember = "ERR could not decode requested zset member";
inline constexpr std::string_view kNoSuchHyperLogLog = "ERR The specified key does not exist";
inline constexpr std::string_view kGroupNeedsStream =
    "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM "
    "option to create an empty stream automatically.";
inline constexpr std::string_view kStreamExhausted =
    "ERR The stream has exhausted the last possible ID, unable to add more items";
inline constexpr std::string_view kAddedIdTooSmall =
    "ERR The ID specified in XADD is equal or smaller than the target stream top item";
inline constexpr std::string_view kLastIdTooSmall =
    "ERR The ID specified in XSETID is smaller than the target stream top item";
inline constexpr std::string_view kAddedCountTooSmall =
    "ERR The entries_added specified in XSETID is smaller than the target stream length";
inline constexpr std::string_view kNoSuchLibrary = "ERR Library not found";
inline constexpr std::string_view kJsonNoKey =
    "ERR could not perform this operation on a key that doesn't exist";
inline constexpr std::string_view kJsonNotAtRoot = "ERR new objects must be created at the root";
inline constexpr std::string_view kJsonIndexOutOfRange = "ERR array index out of range";
inline constexpr std::string_view kJsonIndexOutOfBounds = "ERR index out of bounds";
inline constexpr std::string_view kJsonOverflow = "ERR numeric overflow";
inline constexpr std::string_view kJsonNotFinite = "ERR result is not a number";
inline constexpr std::string_view kJsonNoPath = "ERR Path does not exist";
inline constexpr std::string_view kJsonNoArray = "ERR Path does not exist or not an array";
inline constexpr std::string_view kJsonNoBoolean = "ERR Path does not exist or not a bool";
inline constexpr std::string_view kJsonNoNumber = "ERR Path does not exist or does not contains a number";
inline constexpr std::string_view kJsonNoString = "ERR Path does not exist or not a string";

// Errors with their own code, such as WRONGTYPE, NOGROUP and BUSYKEY, also count as data-dependent.
inline constexpr std::string_view kDataDependent[] = {
    kNoSuchFilter,        kFilterExists,         kFilterFull,       kFilterCannotGrow, kChunkOutsideFilter,
    kNoSuchKey,           kOutOfRange,           kOverflow,         kNotFinite,        kStringTooLong,
    kComparesNoString,    kFieldNotInteger,      kFieldNotFloat,    kScoreNotNumber,   kSortedNotNumbers,
    kNoSuchGeoMember,     kNoSuchHyperLogLog,    kGroupNeedsStream, kStreamExhausted,  kAddedIdTooSmall,
    kLastIdTooSmall,      kAddedCountTooSmall,   kNoSuchLibrary,    kJsonNoKey,        kJsonNotAtRoot,
    kJsonIndexOutOfRange, kJsonIndexOutOfBounds, kJsonOverflow,     kJsonNotFinite,    kJsonNoPath,
    kJsonNoArray,         kJsonNoBoolean,        kJsonNoNumber,     kJsonNoString};

// The errors that FUNCTION LOAD and FUNCTION RESTORE return for invalid arguments. All their other errors,
// such as a compile error or a duplicate name, count as data-dependent.
inline constexpr std::string_view kUnknownLoadOption = "ERR Unknown option given";
inline constexpr std::string_view kUnknownRestorePolicy =
    "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.";
inline constexpr std::string_view kBadFunctionArguments[] = {kUnknownLoadOption, kUnknownRestorePolicy,
                                                             kBadPayload};

}  // namespace skein::errors
