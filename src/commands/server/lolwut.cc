// Implements LOLWUT, which prints the server version. VERSION 5 and 6 also draw random text art.
#include <algorithm>
#include <array>
#include <cmath>
#include <numbers>
#include <optional>
#include <string>
#include <vector>

#include <skein/base/random.h>
#include <skein/base/redis_version.h>
#include <skein/command/call.h>

#include "family.h"

namespace skein {

namespace {

constexpr std::int64_t kMaxColumns = 1000;
constexpr std::int64_t kMaxSquares = 200;

// A canvas that is rendered as Unicode Braille characters, each of which holds 2 by 4 pixels.
class DotCanvas {
 public:
  DotCanvas(int columns, int rows)
      : columns_(columns),
        rows_(rows),
        cells_(static_cast<std::size_t>(columns) * static_cast<std::size_t>(rows)) {}

  void line(double x0, double y0, double x1, double y1) {
    const int steps = static_cast<int>(std::ceil(std::max(std::abs(x1 - x0), std::abs(y1 - y0)))) + 1;
    for (int i = 0; i <= steps; ++i) {
      const double part = static_cast<double>(i) / steps;
      dot(static_cast<int>(std::lround(x0 + part * (x1 - x0))),
          static_cast<int>(std::lround(y0 + part * (y1 - y0))));
    }
  }

  [[nodiscard]] std::string text() const {
    std::string text;
    for (std::size_t i = 0; i < cells_.size(); ++i) {
      // Encode the Braille character U+2800 + cells_[i] as UTF-8.
      text +=
          {'\xe2', static_cast<char>(0xa0 + (cells_[i] >> 6)), static_cast<char>(0x80 + (cells_[i] & 0x3f))};
      if ((i + 1) % static_cast<std::size_t>(columns_) == 0) text += '\n';
    }
    return text;
  }

 private:
  void dot(int x, int y) {
    if (x < 0 || y < 0 || x >= 2 * columns_ || y >= 4 * rows_) return;
    // The bit for each dot of a Braille character. Unicode gives the bottom row the two highest bits.
    constexpr std::array<std::array<std::uint8_t, 2>, 4> kDots{
        {{0x01, 0x08}, {0x02, 0x10}, {0x04, 0x20}, {0x40, 0x80}}};
    cells_[static_cast<std::size_t>(y) / 4 * static_cast<std::size_t>(columns_) +
           static_cast<std::size_t>(x) / 2] |=
        kDots[static_cast<std::size_t>(y % 4)][static_cast<std::size_t>(x % 2)];
  }

  int columns_;
  int rows_;
  std::vector<std::uint8_t> cells_;
};

double random_between(Random& random, double low, double high) {
  return low + (high - low) * static_cast<double>(random.below(1'000'000)) / 1'000'000;
}

// Draws a grid of squares that become more disordered with each row, after Georg Nees's "Schotter".
std::string draw_schotter(int columns, int across, int down) {
  Random random = Random::from_system();
  const double side = 2.0 * columns / (across + 1);
  const double rows = std::ceil(side * (down + 1) / 4) + 1;
  DotCanvas canvas(columns, static_cast<int>(std::min(rows, static_cast<double>(kMaxColumns))));
  for (int row = 0; row < down; ++row) {
    const double disorder = static_cast<double>(row) / down;
    for (int i = 0; i < across; ++i) {
      const double x = side * (i + 1) + random_between(random, -disorder, disorder) * side / 3;
      const double y = side * (row + 1) + random_between(random, -disorder, disorder) * side / 3;
      const double rotation = std::numbers::pi / 4 * (1 + random_between(random, -disorder, disorder));
      const auto corner = [&](int n) {
        const double angle = rotation + n * std::numbers::pi / 2;
        return std::pair(x + std::cos(angle) * side / std::numbers::sqrt2,
                         y + std::sin(angle) * side / std::numbers::sqrt2);
      };
      for (int n = 0; n < 4; ++n) {
        const auto [x0, y0] = corner(n);
        const auto [x1, y1] = corner(n + 1);
        canvas.line(x0, y0, x1, y1);
      }
    }
  }
  return canvas.text();
}

// Draws a random skyline in ANSI colours. The nearer buildings are darker and have lit windows.
std::string draw_skyline(int columns, int rows) {
  enum Shade : std::uint8_t { kSky, kFar, kNear, kWindow };
  constexpr std::array<std::string_view, 4> kColours{"104", "47", "100", "103"};
  Random random = Random::from_system();
  const auto width = static_cast<std::size_t>(columns);
  std::vector<Shade> picture(width * static_cast<std::size_t>(rows), kSky);
  for (const Shade shade : {kFar, kNear}) {
    for (int left = 0; left < columns;) {
      const int across = 3 + static_cast<int>(random.below(8));
      const int height =
          1 +
          static_cast<int>(random.below(static_cast<std::uint64_t>(rows) * (shade == kFar ? 9 : 6) / 10 + 1));
      for (int y = std::max(rows - height, 0); y < rows; ++y) {
        for (int x = left; x < std::min(left + across, columns); ++x) {
          const bool is_window = shade == kNear && (x - left) % 2 == 1 && x < left + across - 1 &&
                                 (rows - y) % 2 == 0 && random.one_in(3);
          picture[static_cast<std::size_t>(y) * width + static_cast<std::size_t>(x)] =
              is_window ? kWindow : shade;
        }
      }
      left += across + static_cast<int>(random.below(4));
    }
  }
  std::string text;
  for (std::size_t i = 0; i < picture.size(); ++i) {
    if (i % width == 0 || picture[i] != picture[i - 1])
      text += fmt::format("\x1b[0;{}m", kColours[picture[i]]);
    text += ' ';
    if ((i + 1) % width == 0) text += "\x1b[0m\n";
  }
  return text;
}

void lolwut(Call& call) {
  std::int64_t version = 0;
  std::array<std::optional<std::int64_t>, 3> options;  // The picture's dimensions, which depend on VERSION.
  if (call.size() >= 3 && call.is_word(1, "version")) {
    const auto asked = call.integer(2);
    if (!asked) return;
    version = *asked;
    const std::size_t taken = version == 5 ? 3 : version == 6 ? 2 : 0;
    for (std::size_t i = 3; i < std::min(call.size(), 3 + taken); ++i) {
      const auto option = call.integer(i);
      if (!option) return;
      options[i - 3] = option;
    }
  }
  const auto option = [&](std::size_t i, std::int64_t fallback, std::int64_t max) {
    return static_cast<int>(std::clamp<std::int64_t>(options[i].value_or(fallback), 1, max));
  };
  const std::string signature = fmt::format("Redis ver. {}\n", call.compat().version);
  std::string picture;
  if (version == 5) {
    picture =
        draw_schotter(option(0, 66, kMaxColumns), option(1, 8, kMaxSquares), option(2, 12, kMaxSquares)) +
        "\nAfter \"Schotter\" by Georg Nees, 1968. ";
  } else if (version == 6) {
    picture = draw_skyline(option(0, 80, kMaxColumns), option(1, 20, kMaxColumns)) +
              "\nA town that does not sleep. ";
  }
  call.reply.verbatim("txt", picture + signature);
}

constexpr ArgSpec kLolwutArgs[] = {
    {.name = "version", .type = ArgType::kInteger, .token = "VERSION", .flags = arg_flag::kOptional},
};

}  // namespace

constexpr CommandSpec kLolwut{
    .name = "LOLWUT",
    .summary = "Reports the version, or draws a picture.",
    .complexity = "O(N) by the size of the picture.",
    .since = "5.0.0",
    .group = Group::kServer,
    .arity = at_least(1),
    .flags = flag::kReadOnly | flag::kFast,
    .args = kLolwutArgs,
    .handler = lolwut,
};

}  // namespace skein
