namespace Orleans.Doozer.Providers.Tests.Shapes;

/// <summary>Generates the values of members. Case 0 has only zeros and case 1 has none, whatever the seed.</summary>
internal sealed class Values(int number, IGrainFactory grains)
{
    private static readonly string[] Texts =
        ["a", "A", "", "2027-01-01T09:00:00+02:00", "/Date(1)/", "\"\\\n", "é\U0001F600", "null"];

    private readonly Random _random = new(unchecked(((int)SeededProperties.Seed * 1_000) + number));

    public bool Flag() => number == 1 || (number != 0 && _random.Next(3) > 0);

    public int Int() => Flag() ? _random.Next(11, 1_000_000) : 0;

    public T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    public string Word() => Pick(Texts) + _random.Next(1_000_000);

    public string Text() => Pick(Texts);

    public string? TextOrNull() => Flag() ? Text() : null;

    public T? OrZero<T>(T value) => Flag() ? value : default;

    public Guid Guid() => new(Bytes(16));

    public byte[] Bytes(int count)
    {
        var bytes = new byte[count];
        _random.NextBytes(bytes);
        return bytes;
    }

    public DateTime Time(DateTimeKind kind = DateTimeKind.Utc) =>
        new(_random.NextInt64(DateTime.UnixEpoch.Ticks, DateTime.UnixEpoch.AddYears(99).Ticks), kind);

    public List<T> List<T>(Func<T> create) => [.. Enumerable.Range(0, Flag() ? _random.Next(2, 5) : 0).Select(_ => create())];

    public List<int> Ints() => List(() => _random.Next(1_000_000));

    public List<string> Words() => List(Word);

    public Item Item() => new() { Name = TextOrNull(), Count = Int() };

    public IShapeGrain Grain(string key) => grains.GetGrain<IShapeGrain>(key);
}
