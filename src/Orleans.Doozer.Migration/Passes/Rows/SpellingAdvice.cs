namespace Orleans.Doozer;

/// <summary>Suggests an answer that fits the records of one grain type whose keys have several spellings.</summary>
internal sealed class SpellingAdvice(RowFormat format, GrainType type)
{
    // A dictionary in a state can give each record properties of its own.
    private const int MaxProperties = 100;

    private readonly List<string> _keys = [];

    // The number of records that each property fits, by the arguments of FromState.
    private readonly Dictionary<string, int> _properties = [];

    public void Add(AmbiguousRecord record)
    {
        _keys.Add(record.Candidates[0].Key.ToString());
        var properties = StateTexts.Read(record.Bytes).Where(text => record.Fits(GrainId.Create(type, text.Value)))
            .Select(text => string.Join(", ", text.Path.Prepend($"{type}").Select(name => $"\"{name}\"")));
        foreach (var property in properties.Distinct())
        {
            if (_properties.Count < MaxProperties || _properties.ContainsKey(property))
            {
                _properties[property] = _properties.GetValueOrDefault(property) + 1;
            }
        }
    }

    public string Suggest()
    {
        List<string> answers = [];
        var (property, fits) = _properties.OrderByDescending(each => each.Value).ThenBy(each => each.Key, StringComparer.Ordinal)
            .FirstOrDefault();
        if (fits > 0)
        {
            answers.Add($"`Identify = record => record.FromState({property})` if that property, which fits {fits} of these "
                + "records, is the grain's key");
        }

        if (fits < _keys.Count)
        {
            answers.Add(format.SuggestSpelling(type, _keys));
        }

        answers.Add($"name the real keys with `record.AsOneOf(\"{type}\", \"KEY\", ...)`");
        return string.Join(", or ", answers);
    }
}
