// Applies the same random edits to the packed form, to trees with several run sizes, and to a simple model.
#include <skein/modules/json/document.h>

#include <cmath>
#include <deque>
#include <functional>
#include <string>

#include <gtest/gtest.h>

#include <skein/base/random.h>
#include <skein/modules/json/evaluator.h>
#include <skein/modules/json/parser.h>
#include <skein/modules/json/printer.h>

namespace skein::json {
namespace {

struct Model {
  std::string token;  // The text of a scalar, or an opening bracket.
  std::string name{};
  std::vector<Model> children{};

  [[nodiscard]] bool is_object() const { return token == "{"; }
  [[nodiscard]] bool is_array() const { return token == "["; }
  [[nodiscard]] std::string text() const {
    std::string out = token;
    for (const Model& child : children) {
      if (out.size() > 1) out += ',';
      if (is_object()) out.append("\"").append(child.name).append("\":");
      out += child.text();
    }
    return out.append(is_object() ? "}" : is_array() ? "]" : "");
  }
  void assign(const Model& value) { *this = {value.token, name, value.children}; }
  // Adds the member if it is missing.
  Model& member(const std::string& wanted) {
    const auto found = std::ranges::find(children, wanted, &Model::name);
    return found != children.end() ? *found : children.emplace_back(Model{"null", wanted});
  }
  void erase(Model& child) {
    if (is_array()) {
      children.erase(children.begin() + (&child - children.data()));
      return;
    }
    child = Model(children.back());
    children.pop_back();
  }
  void merge(const Model& patch) {
    if (!patch.is_object()) return assign(patch);
    if (!is_object()) assign({"{"});
    for (const Model& child : patch.children)
      child.token == "null" ? erase(member(child.name)) : member(child.name).merge(child);
  }
};

Builder parsed(const std::string& text) {
  Builder out;
  EXPECT_STREQ(parse_text(text, kMaxDepth, out).error, nullptr) << text;
  return out;
}

class RandomEdits {
 public:
  explicit RandomEdits(std::uint64_t seed) : random_(seed), model_(container(seed % 2 == 0, 3)) {
    for (const Layout& layout : kLayouts)
      entries_.emplace_back(store_document("k", nullptr, parsed(model_.text()), layout));
  }

  void edit() {
    std::deque<std::string> names;
    std::vector<Step> address;
    Model* parent = nullptr;
    Model* at = &model_;
    while (!at->children.empty() && !random_.one_in(3)) {
      const std::size_t position = random_.below(at->children.size());
      parent = std::exchange(at, &at->children[position]);
      address.push_back(parent->is_object() ? Step{names.emplace_back(at->name)} : Step{.index = position});
    }
    const std::uint64_t choice = random_.below(8);
    if (choice < 2 && parent != nullptr) {
      parent->erase(*at);
      apply({"null"}, [&](Editor& editor, const Value&) { editor.erase(address); });
    } else if (choice == 2 && !at->is_array()) {
      const Model patch = container(true, 2);
      at->merge(patch);
      apply(patch, [&](Editor& editor, const Value& packed) { editor.merge(address, packed); });
    } else if (at->is_array() && !random_.one_in(40)) {
      splice(*at, address);
    } else if (at->token[0] == '"' && choice > 3) {
      const Model suffix = string();
      at->token.replace(at->token.size() - 1, 1, suffix.token.substr(1));
      apply(suffix, [&](Editor& editor, const Value& packed) { editor.append(address, packed); });
    } else {
      if (at->is_object() && !random_.one_in(40)) {
        address.push_back({names.emplace_back(name())});
        at = &at->member(names.back());
      }
      at->assign(value(2));
      apply(*at, [&](Editor& editor, const Value& packed) { EXPECT_TRUE(editor.set(address, packed)); });
    }
  }

  void check() {
    const std::string text = model_.text();
    const Path path = parse_path(kPaths[random_.below(std::size(kPaths))], Sender::kClient).value();
    const std::string matches = matches_of(root_of(*entries_[0]), path);
    for (const OwnedEntry& entry : entries_) {
      const Value root = root_of(*entry);
      ASSERT_EQ(printed(root).text(), text);
      ASSERT_EQ(text_size(*entry), text.size());
      ASSERT_TRUE(min_text_size(root) <= text.size() && text.size() <= max_text_size(root));
      ASSERT_GE(entry->memory(), root.size);
      ASSERT_EQ(matches_of(root, path), matches);
    }
  }

  int conversions = 0;

 private:
  static constexpr Layout kLayouts[] = {{1, SIZE_MAX}, {2, 16, 16}, {3, 400, 100}, {4}};
  static constexpr const char* kPaths[] = {"$..a", "$..[-1,1]", "$..[2:200:7]", "$..[?(@>1||@.b)]",
                                           "$.*[?(@==$.a)]"};

  static std::string matches_of(const Value& root, const Path& path) {
    Evaluator evaluator(Sender::kClient);
    evaluator.open(root);
    Printer printer;
    printer.print_array(evaluator.find(path.selectors, false));
    return std::string(printer.text());
  }

  void apply(const Model& argument, const std::function<void(Editor&, const Value&)>& change) {
    const Builder packed = parsed(argument.text());
    for (std::size_t i = 0; i < entries_.size(); ++i) {
      OwnedEntry& entry = entries_[i];
      const Encoding before = entry->encoding();
      Editor editor(entry.release(), kLayouts[i]);
      change(editor, packed.value());
      entry.reset(Entry::defragment(editor.entry(), relocator_));
      if (entry->encoding() != before) ++conversions;
      if (random_.one_in(100)) entry.reset(Entry::copy_as(*entry, "k"));
      for (int step = 0; step < 3 && entry->object() != nullptr; ++step) {
        if (!entry->object()->defragment_step(cursors_[i], relocator_)) cursors_[i] = {};
      }
    }
  }

  void splice(Model& array, Address address) {
    auto& elements = array.children;
    const std::size_t position = random_.one_in(4)   ? elements.size()
                                 : random_.one_in(4) ? 0
                                                     : random_.below(elements.size() + 1);
    const std::size_t removed = random_.one_in(4) ? random_.below(elements.size() - position + 1) : 0;
    const Model added = container(false, 2);
    const auto from = elements.begin() + static_cast<std::ptrdiff_t>(position);
    elements.insert(elements.erase(from, from + static_cast<std::ptrdiff_t>(removed)), added.children.begin(),
                    added.children.end());
    apply(added,
          [&](Editor& editor, const Value& packed) { editor.splice(address, position, removed, packed); });
  }

  std::string name() { return random_.hex(random_.below(3)); }
  Model string() {
    return {'"' +
            random_.hex(random_.below(random_.one_in(100) ? 5000
                                      : random_.one_in(5) ? 150
                                                          : 6)) +
            (random_.one_in(6) ? "\\né\"" : "\"")};
  }
  // The first two choices are floats, and the next two are doubles.
  Model scalar(std::size_t choices) {
    static constexpr const char* kTokens[] = {"0.5",   "-3.0", "0.1",
                                              "1e300", "null", "true",
                                              "false", "0",    "18446744073709551615"};
    const std::size_t choice = random_.below(choices);
    if (choice < std::size(kTokens)) return {kTokens[choice]};
    const auto bits = static_cast<std::int64_t>(random_.next());
    return choice % 2 == 0 ? string() : Model{std::to_string(bits >> random_.below(64))};
  }
  Model value(int depth) {
    return depth > 0 && random_.one_in(2) ? container(random_.one_in(2), depth) : scalar(16);
  }
  Model container(bool is_object, int depth) {
    Model out{is_object ? "{" : "["};
    const bool is_long = random_.one_in(25);
    const std::uint64_t reals = is_object || random_.one_in(2) ? 0 : 2 + 2 * random_.below(2);
    for (std::uint64_t count = random_.below(is_long ? 300 : 5); count > 0; --count) {
      const Model child = reals > 0 ? scalar(reals) : value(is_long ? 0 : depth - 1);
      is_object ? out.member(name()).assign(child) : out.children.push_back(child);
    }
    return out;
  }

  Random random_;
  Model model_;
  std::vector<OwnedEntry> entries_;
  Relocator relocator_;
  std::array<DefragCursor, std::size(kLayouts)> cursors_;
};

TEST(JsonDocument, RandomEditsAgreeWithTheModel) {
  // With --gtest_repeat, each repetition continues with new seeds.
  static std::uint64_t seed = 0;
  int conversions = 0;
  for (int round = 0; round < 20; ++round) {
    RandomEdits edits(++seed);
    for (int step = 1; step <= 400; ++step) {
      edits.edit();
      if (step % 10 != 0) continue;
      ASSERT_NO_FATAL_FAILURE(edits.check()) << "seed " << seed << ", step " << step;
    }
    conversions += edits.conversions;
  }
  EXPECT_GT(conversions, 40);
}

TEST(JsonDocument, MemoryFollowsTheContent) {
  const Builder element = parsed(R"([{"id":123456,"name":"a name of some length"}])");
  const Builder empty = parsed("[]");
  count_this_thread();
  const std::size_t before = allocated_bytes();
  Editor editor(store_document("k", nullptr, empty, {}), {});
  Random random(1);
  const auto check = [&](std::size_t count) {
    const auto memory = static_cast<double>(editor.entry()->memory());
    EXPECT_NEAR(static_cast<double>(allocated_bytes() - before), memory, 1000);
    EXPECT_LT(memory, 1.4 * static_cast<double>(count * element.value().size));
  };
  std::size_t count = 0;
  for (; count < 20000; ++count) editor.splice({}, random.below(count + 1), 0, element.value());
  check(count);
  for (; count > 500; --count) editor.splice({}, random.below(count), 1, empty.value());
  check(count);
  editor.splice({}, 0, 450, empty.value());
  EXPECT_EQ(OwnedEntry(editor.entry())->encoding(), kPackedJson);
}

TEST(JsonDocument, DoublesSurvivePrinting) {
  for (const char* text : {"0.00001", "-0.000012345", "9.99e-6", "0.0001", "1e-10", "1e-100",
                           "9999999999999998.0", "1e16", "[500.25,1.5]"})
    EXPECT_EQ(printed(parsed(text).value()).text(), text);
  Random random(1);
  for (int i = 0; i < 20000; ++i) {
    const auto value = std::bit_cast<double>(random.next());
    if (!std::isfinite(value)) continue;
    Builder packed;
    packed.add_real(value);
    ASSERT_EQ(parsed(std::string(printed(packed.value()).text())).bytes(), packed.bytes()) << value;
  }
}

TEST(JsonDocument, ARepeatedNameKeepsItsFirstPositionAndLastValue) {
  Random random(1);
  Model model{"{"};
  std::string text = "{";
  for (int i = 0; i < 200; ++i) {
    Model& member = model.member(random.hex(1 + i % 2));
    member.token = std::to_string(i);
    text.append(i == 0 ? "\"" : ",\"").append(member.name).append("\":").append(member.token);
    ASSERT_EQ(printed(parsed(text + "}").value()).text(), model.text());
  }
}

}  // namespace
}  // namespace skein::json
