using System.Globalization;
using System.Text.RegularExpressions;

namespace Orleans.Doozer.Fuzzing;

/// <summary>
/// Mutates words, numbers and quoted strings, so that most results still parse and reach the code behind the parser.
/// </summary>
internal static partial class Mutator
{
    private const int LongestFrame = 20_000;

    private static readonly string[] Numbers =
    [
        "0", "1", "-1", "2", "3", "7", "8", "255", "256", "65535", "65536", "1.5", "1e400", "2147483647", "2147483648", "-2147483648", "4294967296",
        "9223372036854775807", "9223372036854775806", "-9223372036854775808", "9223372036854775808", "3155378975999999999", "3155378976000000000",
    ];

    /// <summary>Mutates a frame, possibly splicing in part of another.</summary>
    public static string Change(string frame, string other, Random random)
    {
        var words = Split(frame);
        var others = Split(other);
        var at = random.Next(words.Count + 1);
        var length = Math.Min(random.Next(random.Next(4) == 0 ? 40 : 4), words.Count - at);
        switch (random.Next(8))
        {
            case 0:
                words.RemoveRange(at, length);
                break;
            case 1:
                var part = words.GetRange(at, length);
                for (var times = random.Next(random.Next(50) == 0 ? 1000 : 3); times >= 0 && words.Count < LongestFrame; times--)
                {
                    words.InsertRange(at, part);
                }

                break;
            case 2:
                var from = random.Next(others.Count + 1);
                words.InsertRange(at, others.GetRange(from, Math.Min(length, others.Count - from)));
                break;
            default:
                if (at < words.Count)
                {
                    var alike = others.Where(word => KindOf(word) == KindOf(words[at])).ToList();
                    words[at] = alike.Count > 0 && random.Next(2) == 0 ? alike[random.Next(alike.Count)] : ChangeWord(words[at], random);
                }

                break;
        }

        var changed = string.Concat(words);
        return changed.Length <= LongestFrame || random.Next(100) == 0 ? changed : changed[..LongestFrame];
    }

    private static string ChangeWord(string word, Random random)
    {
        if (long.TryParse(word, CultureInfo.InvariantCulture, out var number))
        {
            return random.Next(2) == 0 ? Numbers[random.Next(Numbers.Length)] : unchecked(number + random.Next(-3, 4)).ToString(CultureInfo.InvariantCulture);
        }

        // Mutate inside the quotes, if there are any.
        var quoted = word.Length > 1 && word[0] == '"' ? 1 : 0;
        var at = random.Next(quoted, word.Length - quoted + 1);
        var length = Math.Min(random.Next(4), word.Length - quoted - at);
        return random.Next(4) switch
        {
            0 => word.Remove(at, length),
            1 => word.Insert(at, word.Substring(at, length)),
            2 => word.Insert(at, "/*?.[]{},:%\\\0\u00e9\ud83d\n"[random.Next(16)].ToString()),
            _ => word.Insert(at, new string('a', 1 << random.Next(random.Next(200) == 0 ? 17 : 5))),
        };
    }

    private static List<string> Split(string frame)
    {
        var words = new List<string>();
        foreach (var word in Words().EnumerateMatches(frame))
        {
            words.Add(frame.Substring(word.Index, word.Length));
        }

        return words;
    }

    private static int KindOf(string word) => word[0] is '"' ? 0 : char.IsAsciiDigit(word[^1]) ? 1 : char.IsAsciiLetter(word[0]) ? 2 : 3;

    [GeneratedRegex("""
        "[^"]*"|-?\d+|\w+|.
        """, RegexOptions.Singleline)]
    private static partial Regex Words();
}
