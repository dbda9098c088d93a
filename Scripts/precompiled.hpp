// The headers of C++ that most files of BoringSSL include. `with-debug-settings.sh` compiles them once for all files.
#include <algorithm>
#include <array>
#include <atomic>
#include <functional>
#include <iterator>
#include <limits>
#include <memory>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>
