#include <skein/keyspace/values/value_object.h>

#include <skein/keyspace/values/frozen_value.h>

namespace skein {

std::unique_ptr<FrozenValue> ValueObject::freeze(std::size_t& /*memory*/) { return nullptr; }

}  // namespace skein
