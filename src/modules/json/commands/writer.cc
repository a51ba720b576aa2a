#include "writer.h"

#include <skein/base/text.h>
#include <skein/command/handling/effect_unit.h>
#include <skein/command/handling/peer_limits.h>
#include <skein/modules/json/path.h>
#include <skein/modules/json/printer.h>

namespace skein::json {

Writer::Writer(Call& call, std::string_view key, Entry* entry)
    : call_(call), key_(key), editor_(entry, layout_of(call)) {}

void Writer::run(Call& call, std::size_t position, KeyEvent event, const std::function<void(Writer&)>& edit) {
  std::optional<Writer> writer;
  bool deletes = false;
  call.db().alter(call.key(position), event, [&](Entry* entry) -> Alteration {
    // JSON.MSET looks its keys up twice, but the time does not advance within a command.
    SKEIN_ASSERT(entry != nullptr);
    edit(writer.emplace(Writer(call, call.arg(position), entry)));
    deletes = writer->has_emptied_root_ && !keeps_emptied_root(call);
    return {writer->editor_.entry(), writer->changes_ > 0 && !deletes ? 1U : 0U};
  });
  deletes ? delete_document(call, position, event) : writer->propagate();
}

void Writer::set(Address address, const Value& value) {
  if (editor_.set(address, value)) record_set(address, value);
}

void Writer::merge(Address address, const Value& patch) {
  const bool merges_members = patch.is_object() && at(address).is_object();
  editor_.merge(address, patch);
  merges_members ? record("JSON.MERGE", address, {}, {&patch, 1}) : record_set(address, at(address));
}

void Writer::append(Address string, const Value& suffix) {
  editor_.append(string, suffix);
  record("JSON.STRAPPEND", string, {}, {&suffix, 1});
}

void Writer::erase(Address address) {
  editor_.erase(address);
  // Servers differ in whether JSON.DEL deletes a key whose root it empties, so that case is never propagated
  // as JSON.DEL.
  if (editor_.root().empty()) has_emptied_root_ = sends_document_ = true;
  record("JSON.DEL", address, {});
}

void Writer::insert(Address array, std::size_t position, const Value& elements) {
  editor_.splice(array, position, 0, elements);
  std::vector<Value> values;
  if (is_recording()) {
    for (const Child& element : elements.children()) values.push_back(element.value);
    if (position + values.size() == at(array).count()) return record("JSON.ARRAPPEND", array, {}, values);
  }
  record("JSON.ARRINSERT", array, {position}, values);
}

void Writer::pop(Address array, std::size_t position) {
  editor_.splice(array, position, 1, Value::of(Form::kArray));
  record("JSON.ARRPOP", array, {position});
}

void Writer::trim(Address array, std::size_t begin, std::size_t end) {
  const std::size_t count = at(array).count();
  const Value nothing = Value::of(Form::kArray);
  if (end - begin == count) return;
  if (begin == end) return set(array, nothing);
  if (end < count) editor_.splice(array, end, count - end, nothing);
  if (begin > 0) editor_.splice(array, 0, begin, nothing);
  record("JSON.ARRTRIM", array, {begin, end - 1});
}

void Writer::record_set(Address address, const Value& value) {
  // Redis 8.8.0 crashes if the only number in an array is set to another type, so such an array is replaced
  // whole.
  if (is_recording() && !address.empty() && address.back().index == 0) {
    const Value array = at(parent_of(address));
    if (!array.child(1)) return record("JSON.SET", parent_of(address), {}, {&array, 1});
  }
  record("JSON.SET", address, {}, {&value, 1});
}

void Writer::record(std::string_view command, Address address, std::initializer_list<std::size_t> numbers,
                    std::span<const Value> values) {
  // The size of a command's name and framing. The first effect does not count it, because the alternative is
  // a command too.
  constexpr std::size_t kOverhead = 36;
  if (changes_++ > 0) effect_bytes_ += kOverhead + key_.size();
  if (!is_recording()) return;
  const auto add = [&](std::string_view argument) {
    effects_.add(Form::kPlainString, argument);
    effect_bytes_ += argument.size();
  };
  const std::size_t start = effects_.open();
  effects_.add(Form::kPlainString, command);
  add(literal_path(address));
  for (const std::size_t number : numbers) add(std::to_string(number));
  for (const Value& value : values) add(printed(value).text());
  effects_.close_array(start);
  sends_document_ = effect_bytes_ > max_text_size(editor_.root());
}

void Writer::propagate() {
  if (changes_ == 0 || call_.effects == nullptr) return;
  const Value root = editor_.root();
  if (sends_document_ || effect_bytes_ > min_text_size(root)) {
    Printer document(SIZE_MAX, sends_document_ ? SIZE_MAX : effect_bytes_);
    document.print(root);
    if (document.has_text()) return call_.propagate({"JSON.SET", key_, "$", document.text()});
  }
  std::optional<EffectUnit> unit;
  if (changes_ > 1) unit.emplace(call_);
  std::vector<std::string_view> arguments;
  for (const Child& effect : Value::of(Form::kArray, effects_.bytes()).children()) {
    arguments.assign({(*effect.value.children()).value.bytes(), key_});
    for (const Child& argument : effect.value.children(1)) arguments.push_back(argument.value.bytes());
    call_.propagate(arguments);
  }
}

void write_document(Call& call, std::size_t position, KeyEvent event, Input& document,
                    std::string_view text) {
  const KeyRef key = call.key(position);
  call.db().overwrite(key, event, [&](Entry* entry) {
    return document.streamed ? document.streamed->store(key.bytes, entry)
                             : store_document(key.bytes, entry, document.packed, layout_of(call));
  });
  call.propagate({"JSON.SET", key.bytes, "$", text});
}

void delete_document(Call& call, std::size_t position, KeyEvent event) {
  call.db().erase(call.key(position), event);
  call.propagate({"DEL", call.arg(position)});
}

}  // namespace skein::json
