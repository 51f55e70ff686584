#include <algorithm>
#include <cerrno>
#include <memory>
#include <re2/re2.h>
#include <string>
#include <vector>

#include "control/base/pattern/pattern_internal.h"

struct pattern_re2 {
        std::unique_ptr<RE2> program;
        size_t first_group = 0; // the one that holds the whole match
};

int pattern_re2_compile(const pattern_source *source, size_t memory_max, pattern_re2 **out)
{
        try {
                const std::string text(source->text, source->length);
                auto pattern = std::make_unique<pattern_re2>();
                RE2::Options options;

                options.set_log_errors(false);
                options.set_max_mem(static_cast<int64_t>(memory_max));
                pattern->program = std::make_unique<RE2>(text, options);
                // RE2 searches byte by byte and would find \B inside a character.
                if (pattern->program->ok() && source->has_non_boundary) {
                        pattern->program =
                            std::make_unique<RE2>("^(?s:.)*?(" + text + ")", options);
                        pattern->first_group = 1;
                }
                if (!pattern->program->ok())
                        return pattern->program->error_code() == RE2::ErrorPatternTooLarge
                                   ? -E2BIG
                                   : -EINVAL;
                *out = pattern.release();
                return (*out)->program->ProgramSize();
        } catch (...) {
                return -ENOMEM;
        }
}

void pattern_re2_destroy(pattern_re2 *take_pattern)
{
        delete take_pattern;
}

int pattern_re2_match(const pattern_re2 *pattern, const char *text, size_t length,
                      pattern_span *groups, size_t group_count)
{
        try {
                const RE2 &program = *pattern->program;
                const size_t first = pattern->first_group;
                const size_t known = static_cast<size_t>(program.NumberOfCapturingGroups()) + 1;
                std::vector<re2::StringPiece> found(
                    group_count > 0 ? std::min(first + group_count, known) : 0);

                if (!program.Match(re2::StringPiece(text, length), 0, length, RE2::UNANCHORED,
                                   found.data(), static_cast<int>(found.size())))
                        return 0;
                for (size_t i = first; i < found.size(); i++) {
                        if (found[i].data() != nullptr)
                                groups[i - first] = {static_cast<size_t>(found[i].data() - text),
                                                     found[i].size()};
                }
                return 1;
        } catch (...) {
                return -ENOMEM;
        }
}
